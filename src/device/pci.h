/*
 * NVMe drives and volume management devices on the PCI bus, and their drivers.
 */
#pragma once

#include "common/pci.h"
#include "common/vec.h"
#include "device/device.h"

#define DEV_DRIVER_NVME "nvme"
#define DEV_DRIVER_VMD  "vmd"
#define DEV_DRIVER_VFIO "vfio-pci"
#define DEV_DRIVER_UIO  "uio_pci_generic"

struct dev_drive {
	struct pci_addr addr; /* as in a configuration: behind a VMD with its address */
	char            text[PCI_ADDR_TEXT_MAX]; /* the same as text */
	char            kernel[32];              /* its directory below /sys/bus/pci/devices */
	char            driver[32];              /* "nvme", "vfio-pci", ""; ... */
	char            ctrl[32];  /* "nvme0" when the kernel's driver has it, else "" */
	int             numa_node; /* 0 when the kernel names none */
};

typedef VEC(struct dev_drive) dev_drives;

/* All NVMe drives that the kernel shows, by address. Release with vec_fini(). */
int dev_drives_read(const struct dev_env *env, dev_drives *ret);
/* vfio-pci or uio_pci_generic: drivers behind which SPDK finds a drive. */
bool dev_is_user_driver(const char *driver);
/* Addresses of volume management devices. */
int dev_vmds_read(const struct dev_env *env, struct pci_set *ret);

/* Calls fn for each block device of a drive ("nvme0n1") until it returns something else than 0. */
typedef int (*dev_block_fn)(const struct dev_env *env, const char *block, void *arg);
int dev_drive_blocks(const struct dev_env *env, const struct dev_drive *d, dev_block_fn fn,
		     void *arg);

/* Whether a set holds an address, or the VMD that the address is behind. */
bool dev_set_covers(const struct pci_set *set, const struct pci_addr *a);
/* The driver of a PCI device; "" when it has none. */
void dev_driver_read(const struct dev_env *env, const char *kernel, char *buf, size_t size);
/* The file of a PCI device's IOMMU group below /dev ("vfio/7"); false when it has no group. */
bool dev_vfio_file(const struct dev_env *env, const char *kernel, char *buf, size_t size);
