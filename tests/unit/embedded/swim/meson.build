unit_tests = ['swim']
