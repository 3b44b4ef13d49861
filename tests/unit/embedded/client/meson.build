unit_tests = ['error', 'source', 'value']
