room_sources = files(
  'call.c',
  'gate.c',
  'message.c',
  'names.c',
  'request_limits.c',
  'resolve.c',
)
