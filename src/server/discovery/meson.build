room_sources = files(
  'announce.c',
  'check_in.c',
  'known.c',
  'learned.c',
  'module.c',
  'refused.c',
)
