room_sources = files(
  'access.c',
  'console.c',
  'section.c',
)
checks_page = custom_target('console_checks', output: 'checks.html', input: '../../docs/reference/checks.md',
  command: [find_program('render-checks'), '@OUTPUT@', '@INPUT@'])
room_sources += custom_target('console_files', output: 'files.c',
  command: [find_program('embed-files'), '@OUTPUT@', '@INPUT@'],
  input: [checks_page] + files(
    'page/api.js',
    'page/console.css',
    'page/devices.js',
    'page/dom.js',
    'page/events.js',
    'page/format.js',
    'page/health.js',
    'page/icon.svg',
    'page/index.html',
    'page/list.js',
    'page/main.js',
    'page/overview.js',
    'page/pools.js',
    'page/rank-map.js',
    'page/ranks.js',
    'page/section.js',
  ))
