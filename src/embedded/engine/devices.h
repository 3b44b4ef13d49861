/*
 * The engine's block devices, as daos_nvme.conf lists them (engine-process.md §7): files and kernel
 * block devices (bdev_aio_create), and NVMe drives through the kernel's driver. Opening checks that
 * each is there, can be written and has a size. Blocking.
 */
#pragma once

#include "common/fault.h"
#include "common/uuid.h"
#include "common/vec.h"
#include "hw/hw.h"

enum {
	ENG_ROLE_DATA = 1,
	ENG_ROLE_META = 2,
	ENG_ROLE_WAL  = 4,
};

struct eng_device {
	char          *name;
	char          *path;
	unsigned       roles; /* of ENG_ROLE_*; 0: none configured, it holds everything */
	int            fd;
	char           fd_path[32]; /* opens the same device again, whatever happens to `path` */
	uint64_t       size_bytes;
	struct uuid    uuid;         /* set by the caller */
	struct hw_nvme drive;        /* pci_addr "": no NVMe drive */
	unsigned       namespace_id; /* of the drive */
};

/* A device of this engine that none of the configured paths leads to. */
struct eng_missing_device {
	struct uuid uuid;
	unsigned    roles;
	bool        configured; /* its entry is still in the file, and unusable */
};

struct eng_devices {
	VEC(struct eng_device) list;
	VEC(char *) absent;                     /* names of entries that were skipped */
	VEC(struct eng_missing_device) missing; /* see eng_devices_identify() */
	uint32_t max_io_errors; /* after so many a device is faulty */
};

/*
 * Opens what the file lists. Plain faults name the file or device: -ENOENT, -EINVAL (not JSON, bad
 * entry, a device twice), -ENODEV (an NVMe drive that the kernel does not have), -ENOTBLK, -ENOSPC
 * (no size), -EBUSY …
 */
int  eng_devices_open(const char *conf_path, struct eng_devices *ret, struct fault *f);
void eng_devices_close(struct eng_devices *d);
/* Like eng_devices_open(), but logs and skips an entry whose device does not exist or is empty. */
int  eng_devices_open_present(const char *conf_path, struct eng_devices *ret, struct fault *f);
void eng_device_close(struct eng_device *d);
/*
 * Role bits from the name's last part: "AIO_host1_0_1_7" → 7; a namespace suffix "n1" is skipped.
 * -EINVAL.
 */
int eng_device_roles(const char *name, unsigned *ret);
/* Whether values may lie on it. */
bool eng_device_holds_data(const struct eng_device *d);
/*
 * Targets with data on device i, when `targets` are dealt out in turn over the devices that hold
 * data. Writes up to `targets` numbers to ret and returns how many.
 */
unsigned eng_devices_targets(const struct eng_devices *d, size_t i, unsigned targets, int32_t *ret);
