unit_tests = [
  'memo',
]
