unit_tests = [
  'handover',
  'network_wait',
  'recovery',
  'stall',
]
unit_wraps = {'network_wait': ['hw_netifs_read', 'service_notify', 'sigtimedwait', 'srv_check_fabric']}
