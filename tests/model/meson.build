# Seed and number of steps. The sanitizers get other seeds, so that the runs of both builds add up.
model_runs = get_option('b_sanitize') == 'none' ? {'24': 8, '1': 8, '38': 8} : {'8': 6}
foreach seed, steps : model_runs
  test('model/' + seed, isolated, suite: 'model', protocol: 'tap', timeout: 900, priority: 5, depends: bin_targets,
    args: [find_program('run').full_path(), '--bin', bin_dir, '--seed', seed, '--steps', steps.to_string()],
    env: {'BUILD_DIR': meson.project_build_root()})
endforeach
if get_option('b_sanitize') == 'none'
  test('model/divergence', isolated, suite: 'model', protocol: 'tap', timeout: 900, priority: 5, depends: bin_targets,
    args: [find_program('run').full_path(), '--bin', bin_dir, '--seed', '2', '--actions', 'partition_one_way', 'edit_list',
      'overlook_recovery'],
    env: {'BUILD_DIR': meson.project_build_root()})
  # Outage, replicas among three hosts, and goal.
  foreach way : [['move_all_hosts', '3', 'running'], ['lose_replica_storage', '1', 'running'],
    ['lose_replica_storage', '1', 'force-format'], ['lose_first_replica', '3', 'erase-system']]
    test('model/' + way[0] + '-' + way[2], isolated, suite: 'model', protocol: 'tap', timeout: 900, priority: 5, depends: bin_targets,
      args: [find_program('run').full_path(), '--bin', bin_dir, '--seed', '0', '--steps', '0', '--shape', '3', way[1],
        '--outage', way[0], '--follow', way[2]],
      env: {'BUILD_DIR': meson.project_build_root()})
  endforeach
endif
