program = executable('daos_hwprobe', files('describe.c', 'fabric_scan.c', 'format.c', 'main.c', 'sysfs_providers.c', 'topology.c'), kwargs: program_kwargs)
