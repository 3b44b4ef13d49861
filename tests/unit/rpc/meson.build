unit_tests = ['client', 'fanout', 'gzip', 'handshake', 'link', 'permission', 'policy', 'recheck', 'response', 'reuse', 'server', 'session', 'slow_hosts', 'status', 'sweep', 'text', 'tls']
unit_rooms = ['config'] # struct cfg_transport
