room_sources = files(
  'check.c',
  'contents.c',
  'create.c',
  'format.c',
  'install.c',
  'server_config.c',
)
