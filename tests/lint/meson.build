# Rules about the tree itself, each a small program that prints TAP.
foreach t : ['faults', 'graph', 'headers', 'includes', 'links', 'modules', 'recordings', 'words']
  test('lint/' + t, find_program(t), args: [meson.project_source_root(), meson.project_build_root()], suite: 'lint',
    protocol: 'tap', timeout: 120)
endforeach
test('lint/links_self', find_program('env'), args: ['bats', '--tap', files('links.bats')], suite: 'lint', protocol: 'tap')

# The linters read sources only, so a sanitizer build has nothing to add.
if get_option('b_sanitize') == 'none'
  test('lint/linters', find_program('../../scripts/lint'), args: ['--build', meson.project_build_root()], suite: 'lint',
    protocol: 'tap', timeout: 900, priority: 10)
  test('lint/linters_self', find_program('env'), args: ['bats', '--tap', files('linters.bats')], suite: 'lint',
    protocol: 'tap', timeout: 240, env: {'SOURCE_DIR': meson.project_source_root()})
endif
