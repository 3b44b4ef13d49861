unit_tests = [
  'gate',
  'names',
  'resolve',
]
