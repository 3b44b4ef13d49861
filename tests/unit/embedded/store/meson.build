unit_tests = ['bulk', 'damage', 'descriptors', 'kill', 'store']
unit_wraps = {'bulk': ['io_uring_queue_init']}
