---
# Reboots the servers through maintenance. See docs/ansible.md.
- name: Choose the servers
  hosts: daos_servers
  gather_facts: false
  any_errors_fatal: true
  vars:
    daos_reason: ansible reboot
  tasks:
    - name: Choose the servers
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: reboot_prepare

- name: Reboot one server
  hosts: daos_servers
  gather_facts: false
  serial: 1
  vars:
    daos_reason: ansible reboot
  tasks:
    - name: Reboot one server
      ansible.builtin.include_role:
        name: daos.control_plane.system
        tasks_from: reboot_server
      when: daos_has_step

- name: Check the system
  hosts: daos_servers
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the system
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: reboot_finish
