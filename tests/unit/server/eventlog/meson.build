unit_tests = [
  'change',
  'effect',
  'limiter',
  'record',
  'retention',
  'store',
]
