room_sources = files(
  'begin.c',
  'db_lifecycle.c',
  'db_takeover.c',
  'handover.c',
  'history.c',
  'leadership.c',
  'mgmt_replicas.c',
  'module.c',
  'peer_poll.c',
  'properties.c',
  'raft_links.c',
  'read_barrier.c',
  'replica_set.c',
  'status.c',
  'voters.c',
)
room_args = get_option('faults') ? ['-DSYS_FAULTS=1'] : []
