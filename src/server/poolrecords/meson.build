room_sources = files(
  'checks.c',
  'module.c',
  'repair.c',
  'reports.c',
)
room_args = get_option('faults') ? ['-DSYS_FAULTS=1'] : []
