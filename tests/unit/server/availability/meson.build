unit_tests = ['commands', 'recent_writes', 'verdicts']
