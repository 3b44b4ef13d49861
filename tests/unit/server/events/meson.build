unit_tests = [
  'event',
  'syslog',
]
