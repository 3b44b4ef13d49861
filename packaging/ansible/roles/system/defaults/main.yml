---
# docs/ansible.md describes these. daos_replicas has no default, because a new host must not change the replicas.
daos_template: "{{ inventory_dir }}/server-template.yml"
daos_ca_dir: /var/lib/daos-ca
daos_certificate_days: 1095
daos_issued: {}
daos_keep_config: false

daos_server_packages: []
daos_client_packages: []
daos_version: ""
daos_upgrade_engines: false

daos_format: false
daos_restart_engines: false
daos_restart_servers: false
daos_restart_agents: false
daos_drain: false
daos_allow_unavailable: false
daos_reboot_timeout: 1800
