unit_tests = ['message_json']
