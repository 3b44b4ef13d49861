---
# Sets up new hosts, and applies a changed inventory or template. See docs/ansible.md.
- name: Compare the hosts with the inventory, and set up new servers
  hosts: daos_servers:daos_admins:daos_clients
  gather_facts: false
  any_errors_fatal: true
  vars:
    daos_reason: ansible site
  tasks:
    - name: Compare the hosts with the inventory, and set up new servers
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: site_prepare

- name: Change one server
  hosts: daos_servers
  gather_facts: false
  serial: 1
  vars:
    daos_reason: ansible site
  tasks:
    - name: Change one server
      ansible.builtin.include_role:
        name: daos.control_plane.system
        tasks_from: site_server
      when: daos_has_step

- name: Bring the other hosts and the engines up to date
  hosts: daos_servers:daos_admins:daos_clients
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Bring the other hosts and the engines up to date
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: site_finish
