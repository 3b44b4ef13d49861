unit_tests = [
  'change',
  'effect',
  'limiter',
  'record',
  'store',
]
