unit_tests = [
  'hw_scan',
  'link_watch',
]
