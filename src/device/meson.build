room_sources = files(
  'claim.c',
  'hugepages.c',
  'in_use.c',
  'intel_smart.c',
  'ipmctl.c',
  'module.c',
  'nvme.c',
  'nvme_firmware.c',
  'nvme_format.c',
  'owner.c',
  'pci.c',
  'pmem.c',
  'pmem_firmware.c',
  'pmem_prepare.c',
  'pmem_state.c',
  'prepare.c',
  'session.c',
  'smbios.c',
  'sysfs.c',
  'vmd.c',
)
helper_module_dir = get_option('prefix') / get_option('libdir') / meson.project_name()
room_args += '-DDEV_MODULE_DIR="' + helper_module_dir + '"'
