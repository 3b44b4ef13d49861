room_sources = files(
  'call.c',
  'corrections.c',
  'embedded.c',
  'engine_report.c',
  'engine_version.c',
  'faults.c',
  'handover.c',
  'harness.c',
  'identity.c',
  'instance.c',
  'instance_work.c',
  'launch.c',
  'set_up.c',
  'starts.c',
  'state.c',
  'superblock.c',
)
room_args += '-DCORRECTIONS_DIR="' + corrections_dir + '"'
