# Configuration of daos_agent. Check it with `daos_agent config check`; `daos_agent config sample` prints every key.

# The hosts of the servers' mgmt_svc_replicas.
access_points: ['host1']

#name: daos_server
#port: 10001
#runtime_dir: /var/run/daos_agent
#log_file: /var/log/daos/daos_agent.log
#control_log_mask: INFO

# The key must belong to the user daos_agent and have mode 0400.
#transport_config:
#  allow_insecure: false
#  ca_cert: /etc/daos/certs/daosCA.crt
#  cert: /etc/daos/certs/agent.crt
#  key: /etc/daos/certs/agent.key

#credential_config:
#  cache_expiration: 1m
#  client_user_map:
#    1000: {user: ana, group: physics, groups: [staff]}
#    default: {user: nobody, group: nobody}

#disable_caching: false
#cache_expiration: 30
#disable_auto_evict: false
#enable_evict_on_start: false

# Use one of the two lists, or name the interfaces of each NUMA node.
#exclude_fabric_ifaces: [eth0]
#include_fabric_ifaces: []
#fabric_ifaces:
#- numa_node: 0
#  devices:
#  - {iface: ib0, domain: mlx5_0}

#telemetry_port: 9192
#telemetry_enabled: true
#telemetry_retain: 1m
#telemetry_enabled_procs: ^dfuse$
