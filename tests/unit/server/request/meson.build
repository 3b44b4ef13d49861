unit_tests = [
  'error_advice',
  'gate',
  'names',
  'resolve',
]
