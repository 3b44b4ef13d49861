# Real programs end to end, driven by bats, each file in a network of its own. Each file is one test; its cases are counted one by one.
bats = find_program('bats', required: false)
api_example = executable('api_example', '../../docs/examples/example.c', include_directories: public_include,
  link_with: [libdaos_control, libdaos_embedded])
every_rpc_deps = [ext['protobuf-c']]
foreach room : ['proto', 'common', 'config', 'loop', 'security', 'rpc']
  every_rpc_deps += [room_headers[room], room_link[room]]
endforeach
every_rpc = executable('every_rpc', 'every_rpc.c', descriptors, dependencies: every_rpc_deps,
  include_directories: include_directories('../compat'))
if bats.found()
  # Every .bats file of this directory, so that none can be forgotten. A new file needs `meson setup --reconfigure`.
  foreach file : run_command('sh', '-c', 'cd "$1" && ls *.bats', 'sh', meson.current_source_dir(), check: true).stdout().split()
    t = import('fs').stem(file)
    if t == 'previous_release' and get_option('b_sanitize') != 'none'
      continue # half of its programs have no sanitizers
    endif
    test('e2e/' + t, isolated, args: [bats.full_path(), '--tap', files(t + '.bats')], suite: 'e2e', protocol: 'tap', timeout: 900,
      priority: 1 + import('fs').size(file) / 3000, # the longest first; tests that never wait fill the end of the run
      depends: bin_targets + stand_in + reference_host + [api_example, every_rpc, storm, steady_load, crash_injector, disk_steps],
      env: {'BUILD_DIR': meson.project_build_root(), 'SOURCE_DIR': meson.project_source_root()})
  endforeach
  # The one case of previous_release.bats that the gate has.
  if get_option('b_sanitize') == 'none'
    test('e2e/upgrade', isolated, suite: 'e2e', protocol: 'tap', timeout: 900, priority: 5, depends: bin_targets + [steady_load],
      args: [bats.full_path(), '--tap', '--filter', '^three hosts move', files('previous_release.bats')],
      env: {'BUILD_DIR': meson.project_build_root(), 'SOURCE_DIR': meson.project_source_root()})
  endif
endif

# Engines without servers: the driver makes the servers' calls.
pool_faults_deps = [cmocka]
foreach room : ['proto', 'common', 'loop', 'drpc']
  pool_faults_deps += [room_headers[room], room_link[room]]
endforeach
pool_faults = executable('pool_faults', 'pool_faults.c', dependencies: pool_faults_deps,
  include_directories: include_directories('../unit/embedded/engine'))
foreach name, pool_faults_args : {'pool_faults': [], 'pool_faults_long': ['long']}
  test('e2e/' + name, isolated, args: [tap.full_path(), pool_faults] + pool_faults_args, suite: 'e2e', protocol: 'tap', timeout: 600,
    depends: bin_targets, env: {'BIN_DIR': bin_dir}, priority: 5)
endforeach
