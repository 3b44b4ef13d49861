unit_tests = [
  'begin',
  'history',
  'properties',
  'raft_links',
  'split_brain',
]
