room_sources = files(
  'announce.c',
  'check_in.c',
  'known.c',
  'memo.c',
  'module.c',
  'refused.c',
)
