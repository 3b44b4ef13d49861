unit_tests = ['batch', 'dir_scan', 'io_errors', 'journal', 'kill', 'links', 'replica', 'snapshots', 'wire']
