---
- name: Check the inventory
  ansible.builtin.assert:
    that:
      - groups.daos_servers | default([]) | length > 0
      - groups.daos_admins | default([]) | length > 0
      - daos_replicas is defined and daos_replicas is not string and daos_replicas | length > 0
    fail_msg: The inventory needs hosts in daos_servers and daos_admins, and the list daos_replicas. See docs/ansible.md.
    quiet: true
  run_once: true

- name: Choose the host that runs dmg, and make SSH notice a host that goes silent
  ansible.builtin.set_fact:
    daos_dmg_host: >-
      {{ (groups.daos_admins | select('in', ansible_play_hosts_all + daos_limit) | list + groups.daos_admins) | first }}
    ansible_ssh_extra_args: >-
      {{ ansible_ssh_extra_args | default(lookup('ansible.builtin.config', 'ssh_extra_args', plugin_type='connection',
                                                 plugin_name='ssh')) or '' }} -o ServerAliveInterval=10
