room_sources = files(
  'access.c',
  'client_rules.c',
  'codec.c',
  'growth_rules.c',
  'map.c',
  'placement.c',
  'props.c',
  'record.c',
  'rules.c',
  'service.c',
  'state.c',
)
