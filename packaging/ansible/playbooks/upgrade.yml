---
# Upgrades the packages of the control plane while the engines run. See docs/ansible.md.
- name: Survey
  hosts: daos_servers:daos_admins:daos_clients
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Survey
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: survey

- name: Upgrade one server
  hosts: daos_servers
  gather_facts: false
  serial: 1
  tasks:
    - name: Upgrade one server
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: upgrade_server

- name: Upgrade the other hosts
  hosts: daos_servers:daos_admins:daos_clients
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Upgrade the other hosts
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: upgrade_finish
