room_sources = files(
  'message.c',
  'swim.c',
)
