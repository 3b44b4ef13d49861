room_sources = files(
  'agent.c',
  'collect.c',
  'logs.c',
  'output.c',
  'plan.c',
  'run.c',
  'target.c',
)
