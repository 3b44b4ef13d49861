unit_tests = [
  'blocked',
  'drive_record',
  'restart',
]
