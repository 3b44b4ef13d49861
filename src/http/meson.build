room_sources = files(
  'library.c',
  'listen.c',
  'server.c',
)
