unit_tests = ['page', 'prometheus', 'reader', 'sweep', 'writer']
