program = executable('daos_server',
  'cert.c',
  'config.c',
  'generate.c',
  'hardware.c',
  'main.c',
  'ms.c',
  'ms_recover.c',
  'nvme.c',
  'scm.c',
  'start.c',
  'storage.c',
  'support.c',
  'version.c',
  kwargs: program_kwargs)
install_data(meson.project_source_root() / 'packaging' / 'bash-completion' / 'daos_server',
  install_dir: get_option('datadir') / 'bash-completion' / 'completions')
custom_target('daos_server.8', output: 'daos_server.8', command: [program, 'manpage'], capture: true, install: true,
  install_dir: get_option('mandir') / 'man8')
