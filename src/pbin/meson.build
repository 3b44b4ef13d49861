room_sources = files(
  'call.c',
  'codec.c',
  'envelope.c',
  'messages.c',
  'serve.c',
  'user.c',
)
