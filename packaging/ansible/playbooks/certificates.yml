---
# Renews and installs the certificates while the engines run. See docs/ansible.md.
- name: Renew the certificates, and install those of clients and administrators
  hosts: daos_servers:daos_admins:daos_clients
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Renew the certificates, and install those of clients and administrators
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: certificates_prepare

- name: Install the certificates of one server
  hosts: daos_servers
  gather_facts: false
  serial: 1
  tasks:
    - name: Install the certificates of one server
      ansible.builtin.include_role:
        name: daos.control_plane.system
        tasks_from: certificates_server
      when: "'server' not in daos_host.new"

- name: Check the system
  hosts: daos_servers:daos_admins:daos_clients
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the system
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: certificates_finish
