unit_tests = ['periodic']
unit_wraps = {'periodic': ['loop_now_ms']}
