---
- name: Plan the run
  daos.control_plane.plan:
    playbook: "{{ daos_playbook }}"
    system: "{{ daos_description }}"
    restart_servers: "{{ daos_restart_servers }}"
    allow_unavailable: "{{ daos_allow_unavailable }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  register: daos_plan

- name: Show the plan
  ansible.builtin.debug:
    msg: "{{ daos_plan.report }}"
  run_once: true
  when: daos_plan.report | length > 0

- name: Hand the order of the servers to the next play
  ansible.builtin.set_fact:
    daos_order: "{{ daos_plan.order or ansible_play_hosts_all[:1] }}"
  delegate_to: localhost
  delegate_facts: true
  run_once: true
