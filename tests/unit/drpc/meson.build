unit_tests = ['client', 'frame', 'public', 'server', 'sweep']
