room_sources = files(
  'affiliation.c',
  'certificates.c',
  'health.c',
  'hosts.c',
  'ok_to_stop.c',
  'pool_probe.c',
  'pools.c',
  'ranks.c',
  'redundancy.c',
  'replicas.c',
  'report.c',
  'view.c',
)
