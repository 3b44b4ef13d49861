/*
 * The in-use check that precedes every destructive action on a block device, and erasing.
 *
 * All functions block and may be called from any thread. `root` is a directory that tests put
 * before /sys, /proc and /dev; NULL is the real system.
 */
#pragma once

#include "common/fault.h"

/* How much blk_zero_ends() overwrites at each end of a device. */
#define BLK_ZERO_BYTES (1 * MIB)

/* Which contents make a device count as in use although it is idle. */
enum blk_protect {
	BLK_PROTECT_NOTHING,
	/* A member of LVM, RAID, LUKS, ZFS or the like; a partition with any known signature. */
	BLK_PROTECT_VOLUMES,
	/* Any known signature or partition table: for devices that nobody named. */
	BLK_PROTECT_ALL,
};

/*
 * Checks that the device with a kernel name ("nvme0n1") is unused, and opens it exclusively.
 * `access` is O_RDONLY or O_RDWR. The kernel refuses mounts, swap and stacked devices on it and
 * its partitions until the caller closes *ret_fd.
 *
 * Returns -EBUSY, with the user and a resolution in the fault, when the device is in use or when
 * any part of the check fails.
 */
int blk_claim(const char *root, const char *name, enum blk_protect protect, int access, int *ret_fd,
	      struct fault *f);

/* The same for any path of a device on the real system. -ENOTBLK for another kind of file. */
int blk_claim_path(const char *path, enum blk_protect protect, int access, int *ret_fd,
		   struct fault *f);

/*
 * The same check for a device that the caller has already opened exclusively. A regular file is
 * checked only for its contents. `path` is for messages.
 */
int blk_check_open(int fd, const char *path, enum blk_protect protect, struct fault *f);

/*
 * The part of the check that also applies to character devices: -EBUSY when another process has
 * /dev/<name> open for writing. Only processes that the caller may inspect are seen.
 */
int blk_check_writers(const char *root, const char *name, struct fault *f);

/*
 * Names all signatures on a device, its partition table, and each partition with its contents, in
 * fresh memory. *ret is NULL when nothing is recognised. The device may be in use.
 */
int blk_describe(const char *path, char **ret);

/* Raises the fault for a check that failed on `what` with errno -err. Returns -EBUSY. */
int blk_use_unknown(const char *name, const char *what, int err, struct fault *f);

/* Discards a claimed device from its start until it refuses or the time is up. Best effort. */
void blk_discard(int fd, unsigned limit_s);

/* Durably zeroes both ends of a claimed device, where labels and partition tables are. */
int blk_zero_ends(int fd);
