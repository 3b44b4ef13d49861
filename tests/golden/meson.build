# dmg against a scripted server, see README.md.
golden_rooms = ['proto', 'common', 'loop', 'config', 'security', 'rpc']
golden_deps = [ext['jansson'], ext['protobuf-c'], ext['ssl'], ext['crypto'], ext['threads']]
foreach room : golden_rooms
  golden_deps += [room_headers[room], room_link[room]]
endforeach
golden_test = executable('golden_test', 'golden_test.c', 'json_message.c', 'page_server.c', 'pseudo_terminal.c',
  'scripted_server.c', dependencies: golden_deps, include_directories: [public_include, include_directories('../lib')])
golden_cases = run_command('sh', '-c', 'ls "$1"/cases/*.case', 'sh', meson.current_source_dir(), check: true).stdout().strip().split('\n')
test('golden', golden_test, args: [bin_dir / 'dmg'] + golden_cases, depends: bin_targets, suite: 'golden',
  protocol: 'tap', timeout: 300, priority: 1)
test('golden/terminal', golden_test, args: ['--terminal', bin_dir / 'dmg'] + golden_cases, depends: bin_targets,
  suite: 'golden', protocol: 'tap', timeout: 300, priority: 1)
