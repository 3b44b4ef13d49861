room_sources = files(
  'forward.c',
  'handles.c',
  'known_pools.c',
  'module.c',
  'poller.c',
  'query.c',
  'reads.c',
  'relay.c',
  'request.c',
  'scheduler.c',
  'shared_calls.c',
)
