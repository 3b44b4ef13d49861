unit_tests = [
  'blocked',
  'connection',
  'drive_record',
  'pace',
  'restart',
]
