unit_tests = ['fabric_probe', 'rank_starts']
unit_wraps = {'rank_starts': ['ctl_ranks_start', 'loop_now_ms', 'srv_availability_db', 'sys_db_member', 'sys_db_update_members']}
