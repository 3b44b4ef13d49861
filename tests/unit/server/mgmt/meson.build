unit_tests = [
  'recent_writes',
  'silent_pool',
]
