# libdaos_embedded: the installed API with the rooms behind it, exporting nothing else.
install_headers('kv.h', subdir: 'daos_embedded')
embedded_map = meson.project_source_root() / 'src' / room_dir['client'] / 'libdaos_embedded.map'
embedded_deps = [room_link['client'].as_link_whole()]
foreach r : rooms
  if r[0] == 'client'
    foreach used : r[1]
      embedded_deps += room_link[used]
    endforeach
  endif
endforeach
libdaos_embedded = shared_library('daos_embedded', version: '0.1.0', dependencies: embedded_deps,
  link_args: ['-Wl,--version-script=' + embedded_map, '-Wl,-z,nodelete'], # OpenSSL keeps callbacks into it
  link_depends: embedded_map, install: true)
import('pkgconfig').generate(libdaos_embedded, name: 'daos_embedded', version: daos_version, libraries_private: [],
  description: 'Containers and values of a DAOS system with embedded engines')
