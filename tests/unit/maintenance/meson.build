unit_tests = ['removal_steps', 'verdict']
