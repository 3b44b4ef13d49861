room_sources = files(
  'call.c',
  'codec.c',
  'envelope.c',
  'messages.c',
  'progress.c',
  'serve.c',
  'user.c',
)
