unit_tests = [
  'mgmt_erase',
  'mgmt_join',
  'recent_writes',
  'silent_pool',
]
unit_wraps += {'mgmt_erase': server_wraps + ['ctl_fanout_start', 'ctl_ranks_start', 'rpc_call_header',
  'rpc_call_is_secure', 'srv_call_fail_db', 'srv_ctl_claim_storage', 'srv_db_is_elected', 'srv_db_is_erasing',
  'srv_db_is_leading', 'sys_db_info', 'sys_db_update_members']}
unit_wraps += {'mgmt_join': server_wraps + ['har_harness_count', 'har_harness_get', 'rpc_call_peer_ip',
  'rpc_call_system_id', 'srv_call_is_abandoned', 'srv_checker_is_enabled', 'srv_discovery_describe',
  'srv_discovery_note_rank', 'srv_group_update', 'srv_group_update_paused', 'srv_join_check_storage',
  'srv_join_key_ensure', 'srv_join_key_get', 'srv_join_last_start', 'srv_leader_engines_joined',
  'srv_leader_needs_other_engine', 'srv_pool_find_ranks', 'srv_pool_resolve', 'srv_pools_can_be_asked',
  'sys_db_join', 'sys_db_pools', 'sys_db_set_attrs', 'sys_reservations_read']}
