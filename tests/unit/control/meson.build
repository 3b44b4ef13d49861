unit_tests = ['absence', 'attempt', 'change', 'client', 'diagnosis', 'event_filter', 'extend_space', 'fold', 'health_settle', 'hostlist_names', 'http', 'metrics_text', 'ms', 'planned_work', 'pool_size', 'pool_size_max', 'rebuild_progress', 'retry', 'survey', 'wait']
unit_extra = ['ssl', 'crypto'] # certificates of the fixture
# Linked with nothing but the shared library, so that a symbol missing from its export list shows.
test('control/api', executable('unit_control_api', 'api_test.c', dependencies: cmocka, link_with: libdaos_control,
    include_directories: public_include),
  suite: 'unit', protocol: 'tap', timeout: 60, env: {'CMOCKA_MESSAGE_OUTPUT': 'TAP'})
