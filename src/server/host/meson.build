room_sources = files(
  'backup_dir.c',
  'cause.c',
  'devices.c',
  'directory.c',
  'failures.c',
  'ports.c',
  'prepare.c',
  'replica_names.c',
  'resources.c',
  'start_check.c',
  'steps.c',
  'subscribers.c',
)
