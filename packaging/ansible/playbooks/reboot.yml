---
# Reboots the servers through maintenance. See docs/ansible.md.
- name: Choose the servers
  hosts: "{{ 'daos_servers' if query('daos.control_plane.selected', 'daos_servers') else 'all:localhost' }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    daos_playbook: reboot
    daos_scope: [server]
  tasks:
    - name: Choose the servers
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: reboot_prepare

- name: Reboot one server
  hosts: "{{ hostvars.localhost.daos_order | default('!all') }}"
  gather_facts: false
  serial: 1
  vars:
    daos_playbook: reboot
  tasks:
    - name: Reboot one server
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: reboot_server

- name: Check the system
  hosts: daos_servers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the system
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: reboot_finish
