unit_tests = ['commands', 'failures', 'recent_writes', 'times', 'verdicts']
