room_sources = files(
  'module.c',
  'periodic.c',
  'save.c',
  'series.c',
  'transfer.c',
)
