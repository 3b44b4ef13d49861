# Rules about the tree itself, each a small program that prints TAP. An instrumented build has nothing to add to them.
if get_option('b_sanitize') != 'none' or get_option('b_coverage')
  subdir_done()
endif
foreach t : ['advice', 'budget', 'faults', 'graph', 'headers', 'includes', 'links', 'minimums', 'modules', 'pins', 'pool_usage', 'recordings', 'references', 'tiers', 'words']
  test('lint/' + t, find_program(t), args: [meson.project_source_root(), meson.project_build_root()], suite: 'lint',
    protocol: 'tap', timeout: 300, depends: bin_targets)
endforeach
test('lint/generated', find_program('../../scripts/make-reference'), args: ['--check', '--build', meson.project_build_root()],
  suite: 'lint', protocol: 'tap', timeout: 120, depends: bin_targets + [list_keys])
test('lint/linters', find_program('../../scripts/lint'), args: ['--build', meson.project_build_root()], suite: 'lint',
  protocol: 'tap', timeout: 1200, priority: 10)
test('lint/packages', find_program('env'), args: ['bats', '--tap', files('packages.bats')], suite: 'lint', protocol: 'tap',
  timeout: 240, priority: 2, env: {'SOURCE_DIR': meson.project_source_root()})
test('lint/ansible', find_program('env'), args: ['bats', '--tap', files('ansible.bats')], suite: 'lint', protocol: 'tap',
  timeout: 600, priority: 2, env: {'SOURCE_DIR': meson.project_source_root()})
test('lint/build_id', find_program('env'), args: ['bats', '--tap', files('build_id.bats')], suite: 'lint', protocol: 'tap',
  timeout: 600, env: {'SOURCE_DIR': meson.project_source_root()})
foreach t : ['caches', 'count', 'generated', 'links', 'linters', 'release_checks', 'tiers']
  test('lint/' + t + '_self', find_program('env'), args: ['bats', '--tap', files(t + '.bats')], suite: 'lint',
    protocol: 'tap', timeout: 600, depends: t == 'generated' ? bin_targets + [list_keys] : [],
    env: {'SOURCE_DIR': meson.project_source_root(), 'BUILD_DIR': meson.project_build_root()})
endforeach
