unit_tests = ['exclusion', 'fabric_probe', 'rank_requests', 'rank_starts']
unit_wraps = {'rank_starts': ['ctl_ranks_start', 'loop_now_ms', 'srv_availability_db', 'sys_db_member', 'sys_db_update_members']}
unit_wraps += {'exclusion': server_wraps + ['har_harness_count', 'har_harness_find_rank', 'srv_availability_db',
  'srv_availability_wake', 'srv_db_subscribe', 'srv_eventlog_note', 'srv_group_subscribe', 'srv_group_update',
  'srv_rank_poll', 'srv_self_heal_policy', 'sys_db_rank_dead', 'sys_db_rank_state']}
unit_wraps += {'rank_requests': ['avail_ranks_changed', 'avail_repeat_request', 'srv_availability_db',
  'srv_availability_wake', 'srv_rank_results_store']}
