room_sources = files(
  'auth.c',
  'call.c',
  'endpoint.c',
  'message.c',
  'node.c',
  'peers.c',
  'probe.c',
  'serve.c',
)
