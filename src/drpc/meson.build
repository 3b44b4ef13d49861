room_sources = files(
  'client.c',
  'frame.c',
  'rank_key.c',
  'server.c',
  'socket.c',
)
