room_sources = files(
  'attrs.c',
  'bolt.c',
  'db.c',
  'election.c',
  'export.c',
  'json.c',
  'log.c',
  'records.c',
  'snapshot.c',
  'state_read.c',
  'state_write.c',
  'takeover.c',
)
