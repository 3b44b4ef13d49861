unit_tests = [
  'learned',
]
