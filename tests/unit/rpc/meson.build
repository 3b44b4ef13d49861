unit_tests = ['client', 'fanout', 'gzip', 'handshake', 'link', 'permission', 'policy', 'recheck', 'response', 'reuse', 'server', 'session', 'silence', 'slow_hosts', 'status', 'sweep', 'text', 'tls']
unit_rooms = ['config'] # struct cfg_transport
