unit_tests = ['child', 'job', 'loop', 'resolve']
