---
# Sets up new servers and administrators' hosts, and applies a changed inventory or template. See docs/ansible.md.
- name: Compare the hosts with the inventory, and set up new ones
  hosts: "{{ 'daos_servers:daos_admins' if query('daos.control_plane.selected', 'daos_servers', 'daos_admins') else 'all:localhost' }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    daos_playbook: site
    daos_scope: [server, admin]
  tasks:
    - name: Compare the hosts with the inventory, and set up new ones
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: site_prepare

- name: Change one server at a time
  hosts: "{{ hostvars.localhost.daos_order | default('!all') }}"
  gather_facts: false
  serial: 1
  vars:
    daos_playbook: site
    daos_scope: [server, admin]
  tasks:
    - name: Change the server
      ansible.builtin.include_role:
        name: daos.control_plane.system
        tasks_from: site_server
      when: inventory_hostname in daos_plan.steps

    - name: Bring the engines up to date, after the last server
      ansible.builtin.include_role:
        name: daos.control_plane.system
        tasks_from: site_finish
      when: inventory_hostname == hostvars.localhost.daos_order | last
