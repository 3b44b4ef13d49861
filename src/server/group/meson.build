room_sources = files(
  'group.c',
)
