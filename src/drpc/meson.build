room_sources = files(
  'blob.c',
  'client.c',
  'frame.c',
  'peer.c',
  'rank_key.c',
  'server.c',
  'socket.c',
)
