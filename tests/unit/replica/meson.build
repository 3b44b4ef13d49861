unit_tests = ['batch', 'dir_scan', 'divergence', 'io_errors', 'journal', 'kill', 'links', 'redial', 'replica', 'snapshots', 'wire']
