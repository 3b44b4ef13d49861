unit_tests = ['certificates', 'drives', 'fabric', 'growth', 'health', 'mutes', 'pool_history', 'pool_probe', 'pool_usage',
  'default_class', 'rebuild_activity', 'rebuild_failures', 'releases', 'shared_drives', 'target_counts', 'upstream']
unit_rooms = ['maintenance'] # many cases judge a stop on the same facts
unit_wraps = {'growth': ['strcmp', 'health_rank_host']}
