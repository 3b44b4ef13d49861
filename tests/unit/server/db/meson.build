unit_tests = [
  'begin',
  'followers',
  'history',
  'properties',
  'raft_links',
]
