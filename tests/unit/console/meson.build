unit_tests = [
  'access',
  'section',
]
