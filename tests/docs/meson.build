# The procedures of docs/. The e2e suite runs the same programs under the sanitizers.
if get_option('b_sanitize') == 'none'
  docs_env = {'BUILD_DIR': meson.project_build_root(), 'SOURCE_DIR': meson.project_source_root()}
  test('docs/commands', find_program('./commands'), suite: 'docs', protocol: 'tap', timeout: 120, depends: bin_targets,
    env: docs_env)
  # A new scenario needs `meson setup --reconfigure`.
  foreach file : run_command('ls', meson.current_source_dir() / 'pages', check: true).stdout().split()
    page = import('fs').stem(file)
    test('docs/' + page, find_program('./run'), args: page, suite: 'docs', protocol: 'tap', timeout: 600, priority: 3,
      depends: bin_targets + [libdaos_control, libdaos_embedded], env: docs_env)
  endforeach
endif
