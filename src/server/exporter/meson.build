room_sources = files(
  'export.c',
  'exporter.c',
  'metrics.c',
)
