unit_tests = [
  'pool_guard',
  'pool_size',
]
