room_sources = files(
  'module.c',
  'periodic.c',
  'places.c',
  'save.c',
  'series.c',
  'transfer.c',
)
