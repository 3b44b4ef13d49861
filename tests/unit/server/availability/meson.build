unit_tests = ['commands', 'recent_writes', 'times', 'verdicts']
