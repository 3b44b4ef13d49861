proto_dir_files = [
  'facts',
  'health',
  'mutes',
]
foreach f : proto_dir_files
  t = custom_target('proto-health-' + f, input: f + '.proto', output: proto_outputs, command: protoc_command + [meson.current_source_dir() / f + '.proto'])
  proto_generated += t
  proto_headers += t[1]
endforeach
