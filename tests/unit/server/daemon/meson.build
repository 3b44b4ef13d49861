unit_tests = [
  'handover',
]
