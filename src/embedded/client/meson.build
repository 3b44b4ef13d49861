room_sources = files(
  'agent.c',
  'call.c',
  'cont.c',
  'error.c',
  'list.c',
  'own.c',
  'pool.c',
  'source.c',
  'value.c',
)
