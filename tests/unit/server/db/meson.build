unit_tests = [
  'begin',
  'history',
  'properties',
  'raft_links',
]
