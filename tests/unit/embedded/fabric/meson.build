unit_tests = ['auth', 'node', 'peer', 'sweep']
