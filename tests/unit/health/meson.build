unit_tests = ['certificates', 'drives', 'fabric', 'growth', 'health', 'mutes', 'pool_history', 'pool_probe', 'pool_usage',
  'default_class', 'rebuild_activity', 'rebuild_failures', 'releases', 'removal_steps', 'shared_drives', 'target_counts', 'upstream', 'verdict']
unit_wraps = {'growth': ['strcmp', 'health_rank_host']}
