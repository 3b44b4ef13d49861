---
# Renews and installs the certificates while the engines run. See docs/ansible.md.
- name: Renew the certificates, and install those of the administrators
  # With only clients in the run, this play asks the system and renews, and connects to none of them.
  hosts: "{{ 'daos_servers:daos_admins' if query('daos.control_plane.selected', 'daos_servers', 'daos_admins') else 'all:localhost' }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    daos_playbook: certificates
    daos_scope: [server, admin]
  tasks:
    - name: Renew the certificates, and install those of the administrators
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: certificates_prepare

- name: Install the certificates of one server
  hosts: daos_servers
  gather_facts: false
  serial: 1
  tasks:
    - name: Install the certificates of one server
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: certificates_server

- name: Install the certificates of the clients, also if some of them fail
  hosts: daos_clients
  gather_facts: false
  vars:
    daos_scope: [client]
    daos_system: "{{ hostvars.localhost.daos_first_play.system }}"
    daos_authority: "{{ hostvars.localhost.daos_first_play.authority }}"
  tasks:
    - name: Install the certificates of the clients
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: certificates_clients

- name: Check the system
  hosts: daos_servers:daos_admins
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Check the system
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: certificates_finish
