---
- name: Install the packages of the control plane
  daos.control_plane.packages:
    installed: "{{ daos_host.packages }}"
    release: "{{ daos_version }}"

# The package tries that too, but only warns if it fails.
- name: Make the server run the new program, and keep its engines
  daos.control_plane.service:
    role: server
    allow: [reexec]

- name: Check the system
  ansible.builtin.import_tasks: upgrade_gate.yml
