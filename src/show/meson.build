room_sources = files(
  'check.c',
  'firmware.c',
  'hosts.c',
  'message_json.c',
  'metrics.c',
  'network.c',
  'plan.c',
  'storage_json.c',
  'smd.c',
  'usage.c',
  'storage_text.c',
  'text.c',
  'version.c',
)
room_sources += vcs_tag(command: [meson.project_source_root() / 'scripts/source-commit', '%H %ct'],
  input: 'source.h.in', output: 'source.h', fallback: '')
# The path is relative to the build directory: by an absolute one, ninja would not see a new source.h.
room_args += ['-Isrc/show', '-DPROJECT_VERSION="@0@"'.format(meson.project_version())]
