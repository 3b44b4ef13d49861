unit_tests = [
  'finding',
]
