unit_tests = ['hugepages', 'in_use', 'ipmctl', 'module', 'nvme', 'pci', 'pmem', 'pmem_prepare', 'pmem_state', 'prepare',
  'smbios', 'unfit_module', 'vmd']
unit_wraps = {'pmem_prepare': ['blk_claim', 'blk_zero_ends'], 'prepare': ['unlinkat'], 'unfit_module': ['dev_module_check']}

# Modules that cannot be loaded. SPDK's libraries have their ABI version in their names, and no file has this one.
unfit = {'name_prefix': '', 'sources': 'unfit_spdk.c', 'include_directories': public_include,
  'dependencies': [room_headers['common'], room_headers['pbin'], room_headers['device']]}
other_spdk = shared_library('other_spdk', kwargs: unfit, c_args: '-DAS_LIBRARY',
  link_args: '-Wl,-soname,libspdk_nvme.so.0.1')
unit_depends = [
  shared_module('needs_other_version', kwargs: unfit, link_with: other_spdk),
  shared_module('needs_removed_function', kwargs: unfit),
]
