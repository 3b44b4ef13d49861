---
# Sets up and changes the agents. A host that fails does not stop the others. See docs/ansible.md.
- name: Set up and change the agents
  hosts: "{{ 'daos_clients' if query('daos.control_plane.selected', 'daos_clients') else 'all:localhost' }}"
  gather_facts: false
  vars:
    daos_scope: [client]
  tasks:
    - name: Set up and change the agents
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: clients
