# Where configuration files are looked for first, and where examples are installed.
config_dir = get_option('prefix') / get_option('sysconfdir') / 'daos'
config_examples = get_option('prefix') / get_option('datadir') / 'doc' / 'daos' / 'examples'
room_args = ['-DCFG_CONF_DIR="@0@"'.format(config_dir), '-DCFG_EXAMPLES_DIR="@0@"'.format(config_examples)]
room_sources = files(
  'agent.c',
  'bdev_list.c',
  'compare.c',
  'control.c',
  'decode.c',
  'derive.c',
  'diagnose.c',
  'document.c',
  'duration.c',
  'engine_env.c',
  'fault_path.c',
  'generate.c',
  'generate_json.c',
  'fields.c',
  'list.c',
  'print.c',
  'problem.c',
  'sample.c',
  'scalar.c',
  'server.c',
  'source.c',
  'suggest.c',
  'tag.c',
  'validate.c',
  'validate_engine.c',
  'validate_multi.c',
)
