room_sources = files(
  'space.c',
)
