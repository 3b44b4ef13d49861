unit_tests = [
  'blocked',
  'connection',
  'drive_record',
  'list_age',
  'pace',
  'restart',
]
