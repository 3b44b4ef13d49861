/*
 * Finds other software's data on an idle device with libblkid: a volume group that is not active,
 * an array that is not assembled, a pool that is not imported.
 */
#include <blkid/blkid.h>
#include <stdio.h>
#include <string.h>

#include "blockdev_private.h"
#include "common/str.h"

#define SECTOR_BYTES    512
#define BLOBSTORE_MAGIC "SPDKBLOB"

static int
has_data(const char *name, const char *place, const char *type, const char *kind, struct fault *f)
{
	(void)fault_plain(f, -EBUSY, "%s%s holds a %s of type %s", place, name, kind, type);
	fault_resolve(f,
		      "choose another device or, if the data is not needed, run wipefs --all %s%s",
		      name[0] == '/' ? "" : "/dev/", name);
	return -EBUSY;
}

static const char *
lookup(blkid_probe p, const char *key)
{
	const char *value = NULL;

	return blkid_probe_lookup_value(p, key, &value, NULL) == 0 ? value : "unknown";
}

/* Everything but swap space and a file system of one device; libblkid calls ZFS a file system. */
static bool
is_volume(blkid_probe p)
{
	const char *type = lookup(p, "TYPE");

	return str_eq(type, "zfs_member") ||
	       !(str_eq(lookup(p, "USAGE"), "filesystem") || str_eq(type, "swap"));
}

/* `part` NULL: the whole device. */
static int
check_superblocks(int fd, const char *name, blkid_partition part, enum blk_protect protect,
		  struct fault *f)
{
	blkid_loff_t start     = part ? blkid_partition_get_start(part) * SECTOR_BYTES : 0;
	blkid_loff_t size      = part ? blkid_partition_get_size(part) * SECTOR_BYTES : 0;
	blkid_probe  p         = blkid_new_probe();
	char         place[32] = "";
	int          status    = p ? blkid_probe_set_device(p, fd, start, size) : -1;
	int          r         = 0;

	if (part != NULL)
		(void)snprintf(place, sizeof(place), "partition %d of ",
			       blkid_partition_get_partno(part));
	if (status == 0)
		status =
		    blkid_probe_set_superblocks_flags(p, BLKID_SUBLKS_TYPE | BLKID_SUBLKS_USAGE);
	while (r == 0 && status == 0) {
		status = blkid_do_probe(p);
		if (status == 0 && (protect == BLK_PROTECT_ALL || is_volume(p)))
			r = has_data(name, place, lookup(p, "TYPE"), "signature", f);
	}
	blkid_free_probe(p);
	return status < 0 ? blk_use_unknown(name, "its contents", -EIO, f) : r;
}

static int
check_partitions(int fd, const char *name, enum blk_protect protect, struct fault *f)
{
	blkid_probe p      = blkid_new_probe();
	int         status = p ? blkid_probe_set_device(p, fd, 0, 0) : -1;
	int         r      = 0;

	if (status == 0) {
		(void)blkid_probe_enable_superblocks(p, 0);
		(void)blkid_probe_enable_partitions(p, 1);
		status = blkid_do_fullprobe(p);
	}
	if (status == 0 && protect == BLK_PROTECT_ALL) {
		r = has_data(name, "", lookup(p, "PTTYPE"), "partition table", f);
	} else if (status == 0) {
		blkid_partlist list = blkid_probe_get_partitions(p);
		int            n    = list ? blkid_partlist_numof_partitions(list) : 0;

		for (int i = 0; r == 0 && i < n; i++)
			r = check_superblocks(fd, name, blkid_partlist_get_partition(list, i),
					      BLK_PROTECT_ALL, f);
	}
	blkid_free_probe(p);
	return status < 0 ? blk_use_unknown(name, "its partition table", -EIO, f) : r;
}

int
blk_check_signatures(int fd, const char *name, enum blk_protect protect, struct fault *f)
{
	char    magic[sizeof(BLOBSTORE_MAGIC)] = "";
	ssize_t n;
	int     r;

	if (protect == BLK_PROTECT_NOTHING)
		return 0;
	n = pread(fd, magic, sizeof(magic) - 1, 0);
	if (n < 0)
		return blk_use_unknown(name, "its first block", -errno, f);
	/* On a device of an SPDK engine, any other signature is stale or part of a user's value. */
	if (n == 0 || (protect == BLK_PROTECT_VOLUMES && str_eq(magic, BLOBSTORE_MAGIC)))
		return 0;
	r = check_superblocks(fd, name, NULL, protect, f);
	return r < 0 ? r : check_partitions(fd, name, protect, f);
}
