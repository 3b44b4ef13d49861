unit_tests = [
  'drive_record',
  'restart',
]
