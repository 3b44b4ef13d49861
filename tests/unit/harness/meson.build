unit_tests = ['engine_version', 'instance', 'launch', 'state', 'superblock']
unit_rooms = ['hw']
