# Clients of a disturbed management service and the judge of what they saw. scripts/faults runs all cases; only the
# judge's own test is in the default run.
clients_deps = []
foreach used : ['proto', 'rpc', 'security', 'config', 'loop', 'common']
  clients_deps += [room_headers[used], room_link[used]]
endforeach
fault_clients = executable('clients', 'clients.c', dependencies: clients_deps, include_directories: public_include)
executable('garbage', 'garbage.c', dependencies: clients_deps + [room_headers['replica'], room_link['replica']],
  include_directories: public_include)
executable('storm', 'storm.c', include_directories: [public_include, include_directories('../lib')],
  dependencies: [dependency('cmocka'), room_headers['replica'], room_link['replica'], room_headers['common'], room_headers['loop']])
test('fault/check', find_program('check_test'), suite: ['unit', 'tools'], protocol: 'tap', timeout: 60)

# The cases of the gate, with a fixed seed. They run in the normal build, so none may need the option `faults`.
if bats.found() and get_option('b_sanitize') == 'none'
  foreach name, fault_case : {
    'leader_killed': ['faults.bats', 'service: leader killed'],
    'leader_cut_off': ['faults.bats', 'service: leader cut off'],
    'random_series': ['faults.bats', 'service: one after the other'],
    'pool_create': ['pools.bats', 'pools: leader killed while a pool is made'],
    'pool_destroy': ['pools.bats', 'pools: leader killed while a pool is destroyed'],
    'power_cut': ['power.bats', 'power: commit'],
  }
    test('fault/' + name, isolated, args: [bats.full_path(), '--tap', '--filter', '^' + fault_case[1] + '$', files(fault_case[0])],
      suite: 'fault', protocol: 'tap', timeout: 900, priority: 8, depends: bin_targets + [fault_clients, disk_steps],
      env: {'BUILD_DIR': meson.project_build_root(), 'SOURCE_DIR': meson.project_source_root(), 'FAULTS_SEED': '1', 'STEPS': '2'})
  endforeach
endif
