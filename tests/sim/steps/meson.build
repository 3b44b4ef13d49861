steps_sim_deps = [room_link['maintenance']]
foreach room : ['proto', 'common', 'health', 'maintenance']
  steps_sim_deps += room_headers[room]
endforeach
steps_sim = executable('steps_sim', files('main.c', 'site.c'), dependencies: steps_sim_deps)
test('model/steps', steps_sim, suite: 'model', protocol: 'tap', timeout: 600, args: ['seeds', '1000'])
