subdir('lib')
subdir('unit')
subdir('golden')
subdir('lint')
subdir('compat')
subdir('fuzz')
subdir('bench')
subdir('e2e')
subdir('fault')
subdir('agent')
subdir('docs')
subdir('abi')
subdir('stored')
subdir('model')
subdir('sim')

test('upstream/ftest_runner', files('upstream/ftest/runner_test.py'), suite: ['unit', 'tools'], protocol: 'tap', timeout: 60)
test('qualify/verdicts', files('qualify/qualify_test.py'), suite: ['unit', 'tools'], protocol: 'tap', timeout: 60)

# Case tables: build/tests/cases runs any directory of them, the test those kept here. Built from this level, because the
# program is to lie beside this directory's name, not in it.
cases_deps = [ext['jansson']]
foreach room : ['cli', 'common', 'config', 'control', 'system']
  cases_deps += [room_headers[room], room_link[room]]
endforeach
cases = executable('cases',
  files('cases/acl.c', 'cases/config.c', 'cases/fault_domain.c', 'cases/hostlist.c', 'cases/logmask.c', 'cases/main.c',
    'cases/pci.c', 'cases/pool_size.c', 'cases/properties.c', 'cases/ranklist.c', 'cases/sizes.c',
    'cases/domain_tree.c', 'cases/ordered_hosts.c', 'cases/upstream_only.c'),
  dependencies: cases_deps,
  c_args: '-DCASES_DEFAULT_DIR="@0@"'.format(meson.current_source_dir() / 'cases' / 'data'),
  implicit_include_directories: true, include_directories: include_directories('cases'))
test('cases', cases, args: '--tap', suite: 'unit', protocol: 'tap', timeout: 60)
