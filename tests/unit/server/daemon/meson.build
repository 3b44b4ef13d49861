unit_tests = [
  'handover',
  'recovery',
]
