unit_extra = ['jansson']
unit_tests = [
  'add_device',
  'device',
  'engine',
  'format',
  'format_drives',
  'format_resume',
  'gate',
  'helper_limit',
  'host_config',
  'hotplug',
  'leftovers',
  'metadata',
  'mountinfo',
  'nvme_conf',
  'ops_system',
  'ownership',
  'scan',
  'serve',
  'usable',
]
unit_wraps = {'helper_limit': ['pbin_call'],
  'metadata': ['hw_block_read', 'pthread_mutex_lock', 'pthread_mutex_unlock']}
