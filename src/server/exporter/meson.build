room_sources = files(
  'export.c',
  'exporter.c',
  'health_metrics.c',
  'host_metrics.c',
  'metrics.c',
  'probes.c',
  'rpc_metrics.c',
  'status.c',
  'system_metrics.c',
)
