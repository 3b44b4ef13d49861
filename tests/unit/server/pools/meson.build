unit_tests = [
  'pool_size',
]
