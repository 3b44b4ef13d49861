unit_tests = ['fabric', 'kernel', 'mem', 'net', 'numa', 'nvme', 'pci_link', 'probe']
