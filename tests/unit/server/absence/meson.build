unit_tests = ['commands', 'creations', 'failures', 'join_rules', 'locked_pools', 'many_pools', 'outages', 'pool_leaders', 'recent_writes', 'reservations', 'returning', 'times', 'verdicts']
