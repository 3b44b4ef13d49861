unit_tests = [
  'begin',
  'conflict_record',
  'history',
  'lifecycle',
  'properties',
  'raft_links',
  'split_brain',
]
