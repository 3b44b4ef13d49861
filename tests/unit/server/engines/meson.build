unit_tests = [
  'restart',
]
unit_rooms = ['storage']
