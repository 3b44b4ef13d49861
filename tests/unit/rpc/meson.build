unit_tests = ['client', 'fanout', 'gzip', 'handshake', 'link', 'permission', 'policy', 'recheck', 'response', 'reuse', 'server', 'session', 'silence', 'slow_hosts', 'stall', 'status', 'sweep', 'text', 'tls', 'wire']
unit_rooms = ['config'] # struct cfg_transport
