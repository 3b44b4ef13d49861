unit_tests = ['address', 'codec', 'diverged', 'domain', 'evidence', 'join', 'member', 'membership', 'pool_changes', 'stale_state', 'state', 'system', 'uuid_index']
