if bats.found()
  foreach name : ['stored', 'releases']
    test('compat/' + name, isolated, args: [bats.full_path(), '--tap', files(name + '.bats')], suite: 'compat', protocol: 'tap',
      timeout: 900, priority: 5, depends: bin_targets,
      env: {'BUILD_DIR': meson.project_build_root(), 'SOURCE_DIR': meson.project_source_root()})
  endforeach
endif
