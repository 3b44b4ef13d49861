---
# Upgrades the control plane while the engines run, and then upstream's engines if asked to. See docs/upgrade.md.
- name: Plan the upgrade
  hosts: "{{ 'daos_servers' if query('daos.control_plane.selected', 'daos_servers', 'daos_admins', 'daos_clients') else 'all:localhost' }}"
  gather_facts: false
  any_errors_fatal: true
  vars:
    daos_playbook: upgrade
  tasks:
    - name: Plan the upgrade
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: upgrade_prepare

- name: Upgrade one server
  hosts: daos_servers
  gather_facts: false
  serial: 1
  vars:
    daos_playbook: upgrade
  tasks:
    - name: Upgrade one server
      ansible.builtin.include_role:
        name: daos.control_plane.system
        tasks_from: upgrade_server
      when: daos_own_plan.changes | default([]) | length > 0 or 'reexec' in daos_host.needs.server

- name: Upgrade the engines, and check the system
  hosts: daos_servers
  gather_facts: false
  any_errors_fatal: true
  vars:
    daos_playbook: upgrade
  tasks:
    - name: Upgrade the engines, and check the system
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: upgrade_finish

- name: Upgrade the other hosts, also if some of them fail
  hosts: daos_admins:daos_clients:!daos_servers
  gather_facts: false
  tasks:
    - name: Upgrade the other hosts
      ansible.builtin.import_role:
        name: daos.control_plane.system
        tasks_from: upgrade_others
