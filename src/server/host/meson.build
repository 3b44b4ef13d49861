room_sources = files(
  'backup_dir.c',
  'cause.c',
  'devices.c',
  'failures.c',
  'prepare.c',
  'replica_names.c',
  'start_check.c',
  'subscribers.c',
)
