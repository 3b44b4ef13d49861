unit_tests = ['complete', 'json', 'main', 'pages', 'parse', 'table']
