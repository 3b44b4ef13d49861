unit_tests = ['openssl_init', 'certificate', 'component', 'revocation', 'session', 'token']
