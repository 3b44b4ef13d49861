unit_tests = [
  'helper_health',
  'prepare',
  'start_check',
]
