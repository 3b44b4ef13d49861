---
- name: Look at the system
  daos.control_plane.system_info:
    servers: "{{ daos_selected_servers }}"
    addresses: "{{ daos_selected_servers_info | map(attribute='addresses') | list }}"
    replicas: "{{ daos_replicas }}"
    names: "{{ groups.daos_servers if daos_reason | default('') == 'ansible site' else [] }}"
    ask: "{{ not (ansible_check_mode and 'admin' in hostvars[daos_dmg_host].daos_host.new | default([])) }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  register: daos_system
