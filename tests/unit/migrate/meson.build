unit_tests = ['election']
