room_sources = files(
  'operation.c',
)
