unit_tests = ['scheduler', 'shared_calls']
timer_wraps = ['loop_now_ms', 'loop_timer_active', 'loop_timer_free', 'loop_timer_new', 'loop_timer_start']
unit_wraps = {'shared_calls': timer_wraps + ['har_call_cancel', 'har_call_release_place', 'har_harness_call'],
  'scheduler': timer_wraps + ['srv_known_pool_get', 'srv_read_send', 'srv_sent_read_cancel', 'srv_sent_read_release_place']}
