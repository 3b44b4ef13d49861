unit_tests = ['attach_cache', 'fabric_table']
