# Clients of a disturbed management service and the judge of what they saw. scripts/faults runs the campaign; only the
# judge's own test is in the default run.
clients_deps = []
foreach used : ['proto', 'rpc', 'security', 'config', 'loop', 'common']
  clients_deps += [room_headers[used], room_link[used]]
endforeach
executable('clients', 'clients.c', dependencies: clients_deps, include_directories: public_include)
executable('garbage', 'garbage.c', dependencies: clients_deps + [room_headers['replica'], room_link['replica']],
  include_directories: public_include)
executable('storm', 'storm.c', include_directories: [public_include, include_directories('../lib')],
  dependencies: [dependency('cmocka'), room_headers['replica'], room_link['replica'], room_headers['common'], room_headers['loop']])
test('fault/check', find_program('check_test'), suite: ['unit', 'tools'], protocol: 'tap', timeout: 60)
