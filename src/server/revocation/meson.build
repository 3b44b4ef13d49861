room_sources = files(
  'copies.c',
  'database.c',
  'export.c',
  'local.c',
  'module.c',
  'requests.c',
  'spread.c',
  'trust.c',
)
