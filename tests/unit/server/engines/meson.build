unit_tests = [
  'blocked',
  'connection',
  'drive_record',
  'restart',
]
