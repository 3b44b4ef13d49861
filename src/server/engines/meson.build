room_sources = files(
  'blocked.c',
  'connection.c',
  'drive_record.c',
  'drives.c',
  'engines.c',
  'handover.c',
  'keepalive.c',
  'module.c',
  'restart.c',
  'upcall.c',
  'upcall_security.c',
)
