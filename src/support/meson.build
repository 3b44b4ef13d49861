room_sources = files(
  'agent.c',
  'archive_file.c',
  'collect.c',
  'logs.c',
  'output.c',
  'plan.c',
  'run.c',
  'target.c',
)
