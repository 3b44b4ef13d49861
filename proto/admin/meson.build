proto_dir_files = [
  'address',
  'backup',
  'discovery',
  'events',
  'liveness',
  'maintenance',
  'numa',
  'pools',
  'reports',
  'revocation',
  'upgrade',
]
foreach f : proto_dir_files
  t = custom_target('proto-admin-' + f, input: f + '.proto', output: proto_outputs, command: protoc_command + [meson.current_source_dir() / f + '.proto'])
  proto_generated += t
  proto_headers += t[1]
endforeach
proto_generated += files('extension.c', 'states_only.c')
