unit_tests = ['openssl_init', 'certificate', 'component', 'session', 'token']
