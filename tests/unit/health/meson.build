unit_tests = ['health', 'mutes', 'pool_history', 'pool_probe']
