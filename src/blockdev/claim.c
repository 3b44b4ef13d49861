/*
 * Claims a block device. The exclusive open is the authority: it also sees users in other mount
 * namespaces. The search for users runs first because it can name them, and because it finds
 * those that take no exclusive hold.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "blockdev_private.h"

/* udev holds a device for a moment when it rereads the partition table. */
#define OPEN_ATTEMPTS 10
#define OPEN_RETRY_US 20000

static int
open_exclusive(const char *path, int access)
{
	for (int attempt = 1;; attempt++) {
		int fd = open(path, access | O_EXCL | O_CLOEXEC);

		if (fd >= 0)
			return fd;
		if (errno != EBUSY || attempt == OPEN_ATTEMPTS)
			return -errno;
		(void)usleep(OPEN_RETRY_US);
	}
}

static int
claim(const char *root, const char *name, const char *path, enum blk_protect protect, int access,
      int *ret_fd, struct fault *f)
{
	_cleanup_(closep) int fd = -EBADF;
	int                   r  = blk_check_users(root, name, f);

	if (r < 0)
		return r;
	fd = open_exclusive(path, access);
	if (fd == -EBUSY) {
		r = fault_plain(f, fd, "%s is in use by the kernel or by another program", name);
		fault_resolve(f, "look for a container, a ZFS pool or a program that uses %s",
			      path);
		return r;
	}
	if (fd < 0)
		return blk_use_unknown(name, path, fd, f);
	r = blk_check_signatures(fd, name, protect, f);
	if (r == 0)
		*ret_fd = TAKE_FD(fd);
	return r;
}

int
blk_claim(const char *root, const char *name, enum blk_protect protect, int access, int *ret_fd,
	  struct fault *f)
{
	char path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/dev/%s", root ? root : "", name);
	return claim(root, name, path, protect, access, ret_fd, f);
}

static int
find_in_sysfs(const char *path, dev_t device, char ret[PATH_MAX], struct fault *f)
{
	char link[64];

	(void)snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major(device), minor(device));
	return realpath(link, ret) == NULL ? blk_use_unknown(path, link, -errno, f) : 0;
}

int
blk_check_open(int fd, const char *path, enum blk_protect protect, struct fault *f)
{
	char        sysfs[PATH_MAX];
	struct stat st;
	int         r = 0;

	if (fstat(fd, &st) != 0)
		return blk_use_unknown(path, path, -errno, f);
	if (S_ISBLK(st.st_mode)) {
		r = find_in_sysfs(path, st.st_rdev, sysfs, f);
		if (r == 0)
			r = blk_check_users(NULL, strrchr(sysfs, '/') + 1, f);
	}
	return r < 0 ? r : blk_check_signatures(fd, path, protect, f);
}

int
blk_claim_path(const char *path, enum blk_protect protect, int access, int *ret_fd, struct fault *f)
{
	_cleanup_(closep) int fd = -EBADF;
	char                  sysfs[PATH_MAX];
	struct stat           checked, opened;
	int                   r;

	if (stat(path, &checked) != 0)
		return blk_use_unknown(path, path, -errno, f);
	if (!S_ISBLK(checked.st_mode))
		return fault_plain(f, -ENOTBLK, "%s is not a block device", path);
	r = find_in_sysfs(path, checked.st_rdev, sysfs, f);
	if (r < 0)
		return r;
	r = claim(NULL, strrchr(sysfs, '/') + 1, path, protect, access, &fd, f);
	if (r < 0)
		return r;
	if (fstat(fd, &opened) != 0 || !S_ISBLK(opened.st_mode) ||
	    opened.st_rdev != checked.st_rdev)
		return fault_plain(f, -EBUSY, "%s was replaced while it was checked", path);
	*ret_fd = TAKE_FD(fd);
	return 0;
}
