unit_tests = ['batch', 'dir_scan', 'io_errors', 'journal', 'kill', 'links', 'redial', 'replica', 'snapshots', 'wire']
