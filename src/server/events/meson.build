room_sources = files(
  'event.c',
  'events.c',
  'syslog.c',
)
