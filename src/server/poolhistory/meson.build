room_sources = files(
  'module.c',
  'store.c',
  'watch.c',
)
