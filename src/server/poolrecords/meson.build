room_sources = files(
  'checks.c',
  'module.c',
  'repair.c',
  'reports.c',
)
