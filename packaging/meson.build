# Installed files other than programs, libraries and headers. systemd searches lib/ below both /usr and /usr/local.
configure_file(input: 'systemd/daos_server.service.in', output: 'daos_server.service',
  configuration: {'bindir': get_option('prefix') / get_option('bindir')}, install_dir: 'lib/systemd/system')
foreach kind : ['sysusers', 'tmpfiles']
  install_data('systemd' / kind + '.conf', rename: meson.project_name() + '.conf', install_dir: 'lib' / kind + '.d')
endforeach

# dmg, daos_server and daos_kv generate their pages from their command tables.
install_man('man/daos_engine.8', 'man/daos_firmware_helper.8', 'man/daos_hwprobe.8', 'man/daos_server_helper.8')
install_data('bash-completion/daos_kv', install_dir: get_option('datadir') / 'bash-completion' / 'completions')
install_subdir('monitoring', install_dir: get_option('datadir') / meson.project_name())

doc_dir = get_option('datadir') / 'doc' / 'daos'
install_subdir(meson.project_source_root() / 'docs', strip_directory: true, install_dir: doc_dir)
install_subdir('examples', install_dir: doc_dir)
