unit_tests = [
  'pool_destroy',
  'pool_guard',
  'pool_size',
]
unit_wraps += {'pool_destroy': server_wraps + ['srv_db_is_elected', 'srv_db_status', 'srv_engine_call', 'srv_pool_absent',
  'srv_pool_call', 'srv_pool_lock', 'srv_pool_note_left', 'srv_pool_reachable', 'srv_pool_unlock',
  'sys_db_info', 'sys_db_pool', 'sys_db_pool_remove', 'sys_db_pool_update']}
