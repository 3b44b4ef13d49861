room_sources = files(
  'client_certs.c',
  'hosts.c',
  'local.c',
  'module.c',
  'mutes.c',
  'pools.c',
  'pool_defects.c',
  'pool_dirs.c',
  'pool_inventory.c',
  'relist.c',
  'schedule.c',
  'system_facts.c',
)
# As in src/show: an unpacked archive must not take the commit of a repository around it.
room_sources += vcs_tag(command: ['git', '--git-dir', meson.project_source_root() / '.git', 'log', '-1', '--format=build:%H'],
  input: 'build_id.h.in', output: 'build_id.h', fallback: '')
room_args += '-I' + meson.current_build_dir()
