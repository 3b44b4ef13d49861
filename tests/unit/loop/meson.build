unit_tests = ['child', 'job', 'loop', 'resolve']
unit_wraps = {'resolve': ['pthread_create']}
