program = executable('daos_kv', 'help.c', 'main.c', kwargs: program_kwargs)
custom_target('daos_kv.8', output: 'daos_kv.8', command: [program, 'manpage'], capture: true, install: true,
  install_dir: get_option('mandir') / 'man8')
