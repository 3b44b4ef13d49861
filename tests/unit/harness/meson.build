unit_tests = ['engine_version', 'instance', 'launch', 'starts', 'state', 'superblock']
unit_rooms = ['hw']
