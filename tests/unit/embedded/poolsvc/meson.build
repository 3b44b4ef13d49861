unit_tests = ['access', 'map', 'placement', 'props', 'rules', 'service', 'state', 'sweep']
