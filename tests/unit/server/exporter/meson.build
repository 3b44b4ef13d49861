unit_tests = [
  'exporter',
  'probes',
]
