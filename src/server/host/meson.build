room_sources = files(
  'cause.c',
  'devices.c',
  'prepare.c',
  'replica_names.c',
  'start_check.c',
  'subscribers.c',
)
