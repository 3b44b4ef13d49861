# See README.md. A launcher gives a stand-in what a script cannot have: a set-user-ID bit, or the marks of upstream's engine.
reference_host = [fake_libfabric]
foreach part : ['helper', 'engine']
  reference_host += executable('launch_' + part, 'launch.c', c_args: '-DPART="@0@"'.format(part), override_options: ['b_sanitize=none'])
endforeach

reference_protos = []
foreach name : ['drpc', 'ctl/smd', 'ctl/server', 'mgmt/svc', 'srv/srv', 'shared/event']
  reference_protos += meson.project_source_root() / 'proto' / name + '.proto'
endforeach
reference_host += custom_target('reference-host-messages', input: reference_protos, output: 'messages.pb', build_by_default: true,
  command: [protoc_command[0], '-I', meson.project_source_root() / 'proto', '--include_imports', '-o', '@OUTPUT@', reference_protos])
