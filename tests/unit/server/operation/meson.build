unit_tests = [
  'interrupt',
]
unit_rooms = ['drpc', 'storage', 'harness', 'health', 'control', 'server/events', 'server/engines', 'server/group',
  'server/poolquery', 'server/pools', 'server/backup', 'server/ctl', 'server/mgmt']
unit_wraps += {'interrupt': sweep_wraps + ['har_embedded_owns_storage', 'har_harness_call', 'srv_group_update_pending',
  'srv_leader_engine_failed', 'srv_pool_read_start', 'srv_ready_engine', 'sys_db_attr', 'sys_db_attrs', 'sys_db_pool',
  'sys_db_pool_by_label', 'sys_db_pool_remove', 'sys_db_pool_update', 'sys_db_pools', 'sys_db_set_attrs']}
