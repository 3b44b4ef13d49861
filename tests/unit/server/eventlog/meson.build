unit_tests = [
  'change',
  'limiter',
  'record',
  'store',
]
