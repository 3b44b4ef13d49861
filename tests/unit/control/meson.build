unit_tests = ['absence', 'change', 'diagnosis', 'fold', 'hostlist_names', 'wait', 'extend/extend_space', 'health/health_settle',
  'host/http', 'host/metrics_text', 'maintenance/planned_work', 'pool/pool_query', 'pool/pool_size_max', 'pool/pool_size',
  'pool/rebuild_progress', 'pool/upgrade_space', 'storage/storage', 'system/event_filter']
unit_extra = ['ssl', 'crypto'] # certificates of the fixture
# Linked with nothing but the shared library, so that a symbol missing from its export list shows.
test('control/api', executable('unit_control_api', 'api_test.c', dependencies: cmocka, link_with: libdaos_control,
    include_directories: public_include),
  suite: 'unit', protocol: 'tap', timeout: 60, env: {'CMOCKA_MESSAGE_OUTPUT': 'TAP'})
