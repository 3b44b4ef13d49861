---
- name: Ask the system
  daos.control_plane.system_info:
    replicas: "{{ daos_replicas | default([]) }}"
    roles: "{{ daos_accepted_roles | default(daos_scope) | default(['server', 'admin', 'client']) }}"
    playbook: "{{ daos_playbook | default('') }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  register: daos_system
