if bats.found() and get_option('b_sanitize') == 'none' and not get_option('b_coverage')
  test('compat/abi', bats, args: ['--tap', files('abi.bats')], suite: 'compat', protocol: 'tap', timeout: 240,
    depends: [libdaos_control, libdaos_embedded],
    env: {'BUILD_DIR': meson.project_build_root(), 'SOURCE_DIR': meson.project_source_root(),
      'DEBUG_INFO': get_option('debug').to_string()})
endif
