unit_tests = ['certificates', 'health', 'mutes', 'pool_history', 'pool_probe']
