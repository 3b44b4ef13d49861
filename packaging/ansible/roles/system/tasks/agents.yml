---
- name: Make the agents run with their program and files
  daos.control_plane.service:
    role: client
    allow: "{{ ['reload'] + ['enable', 'start'] * daos_sets_up | default(false) + ['restart'] * daos_restart_agents | bool }}"
  when: "'client' in daos_roles"
  register: daos_agent

- name: Name the agents that need a restart
  ansible.builtin.debug:
    msg: "Add -e daos_restart_agents=true, or run there: systemctl restart daos_agent"
  when: "'restart' in daos_agent.left | default([])"
