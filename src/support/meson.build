room_sources = files(
  'collect.c',
  'logs.c',
  'output.c',
  'plan.c',
  'run.c',
)
