---
- name: Look at the hosts
  daos.control_plane.host_info:
    roles: "{{ daos_roles }}"
  register: daos_host
