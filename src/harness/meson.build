room_sources = files(
  'call.c',
  'embedded.c',
  'engine_report.c',
  'engine_version.c',
  'handover.c',
  'harness.c',
  'instance.c',
  'instance_work.c',
  'launch.c',
  'set_up.c',
  'state.c',
  'superblock.c',
)
