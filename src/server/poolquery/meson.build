room_sources = files(
  'module.c',
  'poller.c',
  'query.c',
  'relay.c',
)
