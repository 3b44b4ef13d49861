room_sources = files(
  'intents.c',
  'module.c',
  'store.c',
  'watch.c',
)
