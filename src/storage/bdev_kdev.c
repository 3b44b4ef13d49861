/*
 * Block devices of class kdev: a device of the kernel, given to the engine as it is. A format zeroes
 * both of its ends; a device that is missing, in use or read-only is refused.
 */
#include <string.h>

#include "common/str.h"
#include "storage_private.h"

static int
failed(struct fault *f, const char *device, int err, const char *why)
{
	(void)fault_set(f, FAULT_BDEV_FORMAT_FAILURE, "format of %s failed: %s", device, why);
	fault_resolve(f, "check the bdev_list entry %s", device);
	return err;
}

static int
refused(struct fault *f, const char *device, int err, const struct fault *why)
{
	(void)failed(f, device, err, why->description);
	if (fault_has_resolution(why))
		fault_resolve(f, "%s", why->resolution);
	return err;
}

static int
kdev_check(const struct stor_host *h, const struct stor_tier *t, const char *device,
	   struct fault *f)
{
	struct fault    why = FAULT_INIT;
	struct stat     st;
	struct hw_block block;
	int             r = h->ops->stat(h->ops, device, &st);

	if (r < 0)
		return failed(f, device, r, strerror(-r));
	if (!S_ISBLK(st.st_mode))
		return failed(f, device, -ENOTBLK, "it is not a block device");
	r = hw_block_read(h->hw, st.st_rdev, &block);
	if (r < 0)
		return failed(f, device, r,
			      r == -ENODEV ? "the kernel has no such device" : strerror(-r));
	if (block.size_bytes == 0)
		return failed(f, device, -ENOMEDIUM, "its size is 0");
	if (block.read_only)
		return failed(f, device, -EROFS, "it is read-only");
	r = h->ops->claim_check(h->ops, device, &why);
	return r < 0 ? refused(f, device, r, &why) : 0;
}

static int
kdev_format(const struct stor_host *h, const struct stor_tier *t, const char *device,
	    struct fault *f)
{
	struct fault why = FAULT_INIT;
	int          r   = h->ops->erase(h->ops, device, &why);

	return r < 0 ? refused(f, device, r, &why) : 0;
}

const struct stor_bdev_provider stor_bdev_kdev = {.check = kdev_check, .format = kdev_format};
