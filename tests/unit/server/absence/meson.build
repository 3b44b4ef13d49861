unit_tests = ['commands', 'failures', 'locked_pools', 'outages', 'recent_writes', 'times', 'verdicts']
