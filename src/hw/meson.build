room_sources = files(
  'affinity.c',
  'fabric.c',
  'kernel.c',
  'mem.c',
  'net.c',
  'net_address.c',
  'net_device.c',
  'numa.c',
  'nvme.c',
  'probe.c',
  'pci_link.c',
  'read.c',
)
