unit_tests = [
  'create_queue',
  'error_advice',
  'gate',
  'names',
  'resolve',
]
