unit_tests = ['complete', 'json', 'main', 'pages', 'parse', 'spelling', 'table', 'table_fit']
