room_sources = files(
  'targets.c',
)
