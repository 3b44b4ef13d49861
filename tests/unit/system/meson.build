unit_tests = ['address', 'codec', 'domain', 'evidence', 'generation', 'group', 'join', 'member', 'membership', 'pool_changes', 'stale_state', 'state', 'system', 'uuid_index']
