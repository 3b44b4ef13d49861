unit_tests = ['rank_choice', 'rank_space']
