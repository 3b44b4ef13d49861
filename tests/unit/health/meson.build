unit_tests = ['certificates', 'fabric', 'growth', 'health', 'mutes', 'pool_history', 'pool_probe', 'verdict']
unit_wraps = {'growth': ['strcmp', 'health_rank_host']}
