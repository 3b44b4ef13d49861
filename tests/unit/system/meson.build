unit_tests = ['address', 'attr_table', 'codec', 'domain', 'evidence', 'generation', 'group', 'join', 'member', 'membership', 'pool_changes', 'stale_state', 'state', 'system', 'uuid_index']
