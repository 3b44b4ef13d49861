unit_tests = ['openssl_init', 'certificate', 'component', 'permission', 'session', 'token']
