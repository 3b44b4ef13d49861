unit_tests = ['batch', 'dir', 'dir_scan', 'disk_gate', 'divergence', 'io_errors', 'journal', 'kill', 'leftovers', 'links', 'messages', 'redial', 'replica', 'snapshots', 'wire']
unit_wraps = {'disk_gate': ['fs_probe_flush']}
