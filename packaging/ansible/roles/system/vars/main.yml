---
# Derived from the inventory, and from daos_host and daos_system, which survey_*.yml register.
daos_roles: >-
  {{ ['server'] * ('daos_servers' in group_names) + ['admin'] * ('daos_admins' in group_names)
     + ['client'] * ('daos_clients' in group_names) }}
daos_description:
  servers: "{{ groups.daos_servers }}"
  replicas: "{{ daos_replicas }}"
  template: "{{ daos_template }}"
  ca_dir: "{{ daos_ca_dir }}"
daos_managed_roles: "{{ [] if daos_keep_config | bool else daos_roles }}"
# Also the hosts outside the play. The lookup does not read a limit of the form @FILE.
daos_limit: "{{ [] if '@' in ansible_limit | default('') else query('inventory_hostnames', ansible_limit | default('all')) }}"

# These follow --limit, and are meant for plays without `serial` that have all groups.
daos_selected_servers: "{{ groups.daos_servers | select('in', ansible_play_hosts_all) | list }}"
daos_selected_hosts_info: "{{ ansible_play_hosts_all | map('extract', hostvars, 'daos_host') | list }}"
daos_selected_servers_info: "{{ daos_selected_servers | map('extract', hostvars, 'daos_host') | list }}"

# Of a server.
daos_member: "{{ daos_system.hosts[inventory_hostname] }}"
daos_may_have_data: "{{ daos_member.address != '' or not daos_system.answers }}"
daos_is_held: "{{ daos_member.maintenance == daos_reason }}"
daos_is_held_by_others: "{{ daos_member.maintenance not in ['', daos_reason] }}"
daos_server_needs: "{{ (daos_host.needs.server + daos_drift.needs.server) | unique | list }}"
daos_server_stays_up: "{{ daos_server_needs | difference(['enable', 'reload', 'reexec', 'restart_engines']) | length == 0 }}"
daos_server_has_work: "{{ daos_server_needs | length > 0 or 'server' in daos_drift.differs or daos_is_held }}"
# ansible-core 2.19 returns None for a template that prints nothing.
daos_refusal: "{{ (lookup('ansible.builtin.template', 'refusal.j2') or '') | trim }}"
