unit_extra = ['jansson']
unit_tests = [
  'device',
  'engine',
  'format',
  'format_drives',
  'format_resume',
  'gate',
  'helper_limit',
  'host_config',
  'leftovers',
  'mountinfo',
  'nvme_conf',
  'ops_system',
  'ownership',
  'scan',
  'serve',
  'usable',
]
unit_wraps = {'helper_limit': ['pbin_call']}
