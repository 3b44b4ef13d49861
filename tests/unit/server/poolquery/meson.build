unit_tests = ['shared_calls']
unit_wraps = {'shared_calls': ['har_call_cancel', 'har_call_release_place', 'har_harness_call', 'loop_now_ms',
  'loop_timer_free', 'loop_timer_new', 'loop_timer_start']}
