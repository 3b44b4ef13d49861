---
# daos_install can narrow this to some `roles` and `packages`.
- name: Install the packages
  daos.control_plane.packages:
    names: "{{ daos_install.packages | default(daos_host.missing_packages) }}"
    release: "{{ daos_version }}"
    only_add: true
  when: daos_install.packages | default(daos_host.missing_packages) | length > 0
  register: daos_installation

- name: Show the packages of DAOS that the host gets
  ansible.builtin.debug:
    msg: "{{ daos_installation.changes | select('match', 'daos') | list }}"
  when: daos_installation.changes | default([]) | length > 0

- name: Select this control plane instead of upstream's
  daos.control_plane.switch:
    roles: "{{ daos_install.roles | default(daos_host.roles) }}"
  when: (daos_host.unselected + daos_host.missing_packages) | length > 0
