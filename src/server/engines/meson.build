room_sources = files(
  'engines.c',
  'handover.c',
  'module.c',
  'restart.c',
  'upcall.c',
  'upcall_security.c',
)
