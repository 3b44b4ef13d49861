unit_tests = ['address', 'codec', 'diverged', 'domain', 'join', 'member', 'membership', 'pool_changes', 'state', 'system', 'uuid_index']
