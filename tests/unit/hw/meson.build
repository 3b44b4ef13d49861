unit_tests = ['affinity', 'fabric', 'kernel', 'mem', 'net', 'numa', 'nvme', 'pci_link', 'probe']
