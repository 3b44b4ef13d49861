# For `daos_kv -o FILE` on a host without daos_agent. Whoever can read agent.key can act as any user.
hostlist: ['host1']
transport_config:
  ca_cert: /etc/daos/certs/daosCA.crt
  cert: /etc/daos/certs/agent.crt
  key: /etc/daos/certs/agent.key
