unit_tests = [
  'exporter',
]
