unit_tests = [
  'handover',
  'recovery',
  'stall',
]
