unit_tests = ['certificates', 'growth', 'health', 'mutes', 'pool_history', 'pool_probe', 'verdict']
unit_wraps = {'growth': ['strcmp', 'health_rank_host']}
