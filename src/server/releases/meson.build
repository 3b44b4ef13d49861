room_sources = files(
  'check.c',
  'joins.c',
  'returns.c',
  'table.c',
)
