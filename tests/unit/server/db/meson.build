unit_tests = [
  'begin',
  'history',
  'lifecycle',
  'properties',
  'raft_links',
  'split_brain',
]
