room_sources = files(
  'module.c',
  'query.c',
  'relay.c',
)
