unit_tests = [
  'boot',
  'ctl_format',
  'hw_scan',
  'link_watch',
  'release',
]
unit_wraps += {'ctl_format': server_wraps + ['har_harness_count', 'har_harness_get', 'har_instance_request_start',
  'har_harness_start', 'har_instance_state', 'har_instance_stop', 'har_instance_storage_ready',
  'har_watch_add', 'loop_job_submit', 'srv_call_is_abandoned', 'srv_backup_save_copies',
  'srv_backup_check_places',
  'srv_check_orphaned_helpers', 'srv_db_close', 'srv_db_resume', 'srv_release_ask', 'stor_format',
  'stor_format_precheck', 'stor_host_n_engines', 'stor_replacement_is_pending', 'stor_replacement_set',
  'stor_superblock_is_erased',
  'stor_superblock_path', 'har_instance_rank', 'rpc_call_on_cancel', 'srv_db_note_auto_format', 'srv_restart_forget',
  'srv_engines_want_new_rank',
  'har_harness_hold_starts', 'har_harness_release_starts', 'stor_uses_nvme']}
unit_wraps += {'release': sweep_wraps + ['ctl_fanout_cancel', 'ctl_fanout_start', 'ctl_ms_call', 'ctl_ms_cancel',
  'loop_job_submit', 'rpc_call_time_left_ms', 'srv_startup_send', 'stor_format_question', 'stor_host_n_engines',
  'stor_superblock_path']}
