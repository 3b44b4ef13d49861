unit_tests = ['health']
