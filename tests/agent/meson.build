test('e2e/agent_protocol', isolated, args: files('run'), suite: 'e2e', protocol: 'tap', timeout: 600, priority: 1, depends: bin_targets,
  env: {'BUILD_DIR': meson.project_build_root()})
