unit_tests = [
  'prepare',
  'start_check',
]
