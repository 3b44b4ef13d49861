unit_tests = ['commands', 'failures', 'locked_pools', 'outages', 'pool_leaders', 'recent_writes', 'reservations', 'times', 'verdicts']
