# help_test.c takes the place of cli_main() in a copy of each program.
drivers = []
foreach name : ['dmg', 'daos_server', 'daos_agent', 'daos_inspect', 'daos_kv']
  driver = executable('unit_help_' + name, 'help_test.c', objects: programs[name][0].extract_all_objects(recursive: false),
    dependencies: [cmocka] + programs[name][1], override_options: ['optimization=0'], link_args: '-Wl,--wrap=cli_main',
    include_directories: public_include)
  test('help/' + name, tap, args: [driver], suite: 'unit', protocol: 'tap', timeout: 240)
  drivers += driver
endforeach

cause = ',--wrap=daosctl_health_cause'
relations = cause + ',--wrap=daosctl_health_muted_until,--wrap=daosctl_health_similar_to'
foreach name, wrapped : {'health_fixes': cause, 'host_table': '', 'health_text': relations + ',--wrap=daosctl_health_advice', 'status': relations}
  driver = executable('unit_dmg_' + name, name + '_test.c',
    objects: programs['dmg'][0].extract_all_objects(recursive: false), dependencies: [cmocka] + programs['dmg'][1],
    override_options: ['optimization=0'], link_args: '-Wl,--wrap=cli_main' + wrapped,
    include_directories: [public_include, include_directories('../../../src/cmd/dmg')])
  test('dmg/' + name, tap, args: [driver], suite: 'unit', protocol: 'tap')
endforeach

test('help/advised_commands', find_program('advised_commands'), suite: 'unit', protocol: 'tap', timeout: 600,
  args: [meson.project_source_root(), meson.project_build_root()], depends: [drivers, bin_targets])
