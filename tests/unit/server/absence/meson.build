unit_tests = ['commands', 'failures', 'locked_pools', 'recent_writes', 'times', 'verdicts']
