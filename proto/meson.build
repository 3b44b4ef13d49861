# The wire contract. protoc-c makes one C file and one header for each .proto, compiled once into `proto`; C code
# includes them as "ctl/smd.pb-c.h". Outputs must land in the matching build directory, so each directory has a
# meson.build that defines its targets.
protoc_command = [find_program('protoc-c'), '-I', meson.current_source_dir(),
  '--c_out', meson.current_build_dir()]
proto_include = include_directories('.')
proto_generated = []
proto_headers = []
proto_outputs = ['@BASENAME@.pb-c.c', '@BASENAME@.pb-c.h']

foreach f : ['drpc']
  t = custom_target('proto-' + f, input: f + '.proto', output: proto_outputs, command: protoc_command + [meson.current_source_dir() / f + '.proto'])
  proto_generated += t
  proto_headers += t[1]
endforeach
foreach dir : ['chk', 'google', 'shared', 'ctl', 'mgmt', 'security', 'srv', 'sysdb', 'admin', 'embedded', 'engine', 'handover', 'health', 'plan', 'pooldb', 'replicas']
  subdir(dir)
endforeach

# Most generated functions are never called. In sections of their own, the linker drops them from daos_server.
proto_lib = static_library('proto', proto_generated, include_directories: proto_include,
  dependencies: ext['protobuf-c'], c_args: '-ffunction-sections', override_options: ['werror=false', 'warning_level=0'])
proto_headers_dep = declare_dependency(sources: proto_headers, include_directories: proto_include,
  dependencies: ext['protobuf-c'])
proto_link_dep = declare_dependency(link_with: proto_lib, dependencies: ext['protobuf-c'])
