room_sources = files(
  'check_store.c',
  'ctl_check.c',
  'finding.c',
  'mgmt_check.c',
  'mgmt_check_run.c',
  'module.c',
)
