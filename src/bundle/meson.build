room_sources = files(
  'check.c',
  'config_only.c',
  'contents.c',
  'create.c',
  'format.c',
  'hosts.c',
  'install.c',
  'previous.c',
  'server_config.c',
  'settings.c',
  'usable.c',
)
