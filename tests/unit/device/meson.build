unit_tests = ['hugepages', 'in_use', 'ipmctl', 'module', 'nvme', 'pci', 'pmem', 'pmem_state', 'prepare', 'smbios', 'vmd']
