unit_tests = ['device_identity', 'devices', 'elog', 'endpoint', 'engine', 'environment', 'group', 'options', 'pool_clients', 'pools', 'sweep', 'sysdb']
unit_tests = ['devices', 'elog', 'endpoint', 'engine', 'environment', 'group', 'options', 'pool_clients', 'pool_values', 'pools', 'sweep', 'sysdb']
