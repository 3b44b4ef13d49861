unit_tests = ['commands', 'failures', 'locked_pools', 'outages', 'recent_writes', 'reservations', 'times', 'verdicts']
