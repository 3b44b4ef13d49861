unit_tests = [
  'exporter',
  'health_metrics',
  'probes',
]
