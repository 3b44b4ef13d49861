unit_tests = ['health', 'pool_history', 'pool_probe']
