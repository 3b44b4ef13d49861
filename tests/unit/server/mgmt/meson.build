unit_tests = [
  'recent_writes',
]
