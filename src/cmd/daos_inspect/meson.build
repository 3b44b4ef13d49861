program = executable('daos_inspect', 'help.c', 'libdaos.c', 'main.c', 'report.c', 'runner.c', 'survey.c', kwargs: program_kwargs)
install_data(meson.project_source_root() / 'packaging' / 'bash-completion' / 'daos_inspect',
  install_dir: get_option('datadir') / 'bash-completion' / 'completions')
custom_target('daos_inspect.8', output: 'daos_inspect.8', command: [program, 'manpage'], capture: true, install: true,
  install_dir: get_option('mandir') / 'man8')
