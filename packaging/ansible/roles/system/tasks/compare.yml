---
- name: Compare the hosts with the inventory and the template
  daos.control_plane.host_info:
    roles: "{{ daos_roles }}"
    packages: "{{ daos_packages }}"
    system: "{{ daos_description }}"
    keep_config: "{{ daos_keep_config }}"
  check_mode: true
  register: daos_host
