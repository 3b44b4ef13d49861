room_sources = files(
  'audit.c',
  'bulk.c',
  'check.c',
  'extent.c',
  'label.c',
  'record.c',
  'shard.c',
  'smd.c',
  'store.c',
  'survey.c',
  'target.c',
  'value.c',
)
