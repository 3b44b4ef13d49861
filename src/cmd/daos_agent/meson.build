program = executable('daos_agent', '../bundle_command.c', '../local_hardware.c',
  'attach_info.c', 'config.c', 'help.c', 'host_check.c', 'main.c', kwargs: program_kwargs)
install_data(meson.project_source_root() / 'packaging' / 'bash-completion' / 'daos_agent',
  install_dir: get_option('datadir') / 'bash-completion' / 'completions')
custom_target('daos_agent.8', output: 'daos_agent.8', command: [program, 'manpage'], capture: true, install: true,
  install_dir: get_option('mandir') / 'man8')
