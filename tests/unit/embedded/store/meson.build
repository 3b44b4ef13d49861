unit_tests = ['damage', 'descriptors', 'kill', 'store']
