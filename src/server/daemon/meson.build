room_sources = files(
  'live.c',
  'modules.c',
  'server.c',
)
