room_sources = files(
  'module.c',
  'periodic.c',
  'transfer.c',
)
