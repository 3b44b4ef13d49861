room_sources = files(
  'expiry.c',
  'module.c',
  'pool_heal.c',
  'rank_control.c',
  'remove_host.c',
  'reserve.c',
  'settle.c',
)
