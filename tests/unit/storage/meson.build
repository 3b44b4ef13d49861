unit_extra = ['jansson']
unit_tests = [
  'device',
  'engine',
  'format',
  'format_resume',
  'gate',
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
