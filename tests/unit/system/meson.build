unit_tests = ['address', 'codec', 'domain', 'join', 'member', 'membership', 'pool_changes', 'state', 'system', 'uuid_index']
