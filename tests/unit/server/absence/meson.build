unit_tests = ['commands', 'creations', 'failures', 'join_rules', 'locked_pools', 'outages', 'pool_leaders', 'recent_writes', 'reservations', 'returning', 'times', 'verdicts']
