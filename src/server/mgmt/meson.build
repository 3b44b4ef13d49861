room_sources = files(
  'erase_check.c',
  'join_key.c',
  'mgmt_address.c',
  'mgmt_attr.c',
  'mgmt_erase.c',
  'mgmt_event.c',
  'mgmt_exclude.c',
  'mgmt_heal.c',
  'mgmt_join.c',
  'mgmt_prop.c',
  'mgmt_query.c',
  'mgmt_system.c',
  'module.c',
  'rank_results.c',
  'state_change.c',
  'superseded.c',
)
room_args = get_option('faults') ? ['-DSYS_FAULTS=1'] : []
