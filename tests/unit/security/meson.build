unit_tests = ['certificate', 'component', 'permission', 'session', 'token']
