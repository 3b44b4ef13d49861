unit_tests = [
  'server',
]
