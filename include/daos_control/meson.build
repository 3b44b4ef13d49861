# libdaos_control: the installed API with the rooms behind it, exporting nothing else.
install_headers(
  'address.h',
  'advice.h',
  'attr.h',
  'backup.h',
  'check.h',
  'config.h',
  'control.h',
  'events.h',
  'firmware.h',
  'health.h',
  'identity.h',
  'mutes.h',
  'maintenance.h',
  'network.h',
  'pool.h',
  'replicas.h',
  'revocation.h',
  'server.h',
  'storage.h',
  'support.h',
  'system.h',
  'system_health.h',
  'telemetry.h',
  'trust.h',
  subdir: 'daos_control')
control_map = meson.project_source_root() / 'src' / 'control' / 'libdaos_control.map'
control_api_deps = [room_link['control'].as_link_whole()]
foreach r : rooms
  if r[0] == 'control'
    foreach used : r[1]
      control_api_deps += room_link[used]
    endforeach
  endif
endforeach
libdaos_control = shared_library('daos_control', version: '0.1.0', dependencies: control_api_deps,
  link_args: ['-Wl,--version-script=' + control_map, '-Wl,-z,nodelete'], # OpenSSL keeps callbacks into it
  link_depends: control_map, install: true)
import('pkgconfig').generate(libdaos_control, name: 'daos_control', version: daos_version, libraries_private: [],
  description: 'Requests to the control plane of a DAOS system')
