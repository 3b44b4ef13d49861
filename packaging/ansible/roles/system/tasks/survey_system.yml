---
- name: Ask the system
  daos.control_plane.system_info:
    replicas: "{{ daos_replicas | default([]) }}"
    roles: "{{ daos_accepted_roles | default(daos_scope) | default(['server', 'admin', 'client']) }}"
    templates: >-
      {{ (query('daos.control_plane.selected', 'daos_servers') + (groups.daos_servers | default([]))[:1])
         | map('extract', hostvars) | map(attribute='daos_template', default=daos_template | default('')) | unique | list }}
    playbook: "{{ daos_playbook | default('') }}"
  delegate_to: "{{ daos_dmg_host }}"
  run_once: true
  register: daos_system
