room_sources = files(
  'known_pools.c',
  'module.c',
  'poller.c',
  'query.c',
  'reads.c',
  'relay.c',
  'shared_calls.c',
)
