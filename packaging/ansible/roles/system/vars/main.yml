---
# Derived from the inventory, and from daos_host, daos_system and daos_plan, which the tasks register.
# A play can set daos_scope to the roles that it works on.
daos_roles: >-
  {{ (['server'] * ('daos_servers' in group_names) + ['admin'] * ('daos_admins' in group_names)
      + ['client'] * ('daos_clients' in group_names)) | select('in', daos_scope | default(['server', 'admin', 'client'])) | list }}
daos_packages: >-
  {{ daos_server_packages * ('server' in daos_roles) + daos_client_packages * ('client' in daos_roles)
     + daos_roles | map('replace', 'client', 'agent') | map('regex_replace', '^', 'daos-control-plane-') | list }}
daos_upstream_packages: "{{ daos_packages | reject('match', 'daos-control-plane-') | unique | list }}"
daos_description:
  servers: "{{ daos_system.names }}"
  replicas: "{{ daos_system.replicas }}"
  # Other hosts take only the system's name and port from a template.
  template: >-
    {{ daos_template if 'daos_servers' in group_names else hostvars[groups.daos_servers[0]].daos_template | default(daos_template) }}
  ca_dir: "{{ daos_ca_dir }}"
daos_dmg_host: "{{ (query('daos.control_plane.selected', 'daos_admins') + groups.daos_admins | default([]) + ['localhost']) | first }}"
daos_reason: ansible {{ daos_playbook }}

# These follow --limit. The first is meant for plays without `serial`.
daos_selected_servers: "{{ groups.daos_servers | select('in', ansible_play_hosts_all) | list }}"
daos_selected_addresses: "{{ daos_system.hosts.values() | map(attribute='address') | list }}"

# Of a server.
daos_member: "{{ daos_system.hosts[inventory_hostname] }}"
daos_is_held: "{{ daos_member.maintenance == daos_reason }}"
daos_step: "{{ daos_plan.steps[inventory_hostname] }}"

# The longest that a task may take on a client.
daos_client_seconds: 900
