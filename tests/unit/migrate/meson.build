unit_tests = ['db', 'election']
