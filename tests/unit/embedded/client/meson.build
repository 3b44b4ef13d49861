unit_tests = ['error', 'pool', 'source', 'value']
