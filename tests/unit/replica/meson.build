unit_tests = ['batch', 'dir', 'dir_scan', 'divergence', 'io_errors', 'journal', 'kill', 'leftovers', 'links', 'messages', 'redial', 'replica', 'snapshots', 'wire']
