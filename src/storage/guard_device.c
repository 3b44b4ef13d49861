/*
 * Decides whether the helper may mount a block device or make a file system on it. Whether the
 * device is in use is a separate question, which the providers ask.
 */
#include <fcntl.h>
#include <linux/mount.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/syscall.h>

#include "common/str.h"
#include "guard_private.h"
#include "storage_private.h"

/* Whether only root can change what the path refers to. */
static bool
is_stable(const char *path)
{
	char        dir[PATH_MAX];
	struct stat st;

	if (!str_starts(path, "/dev/") || strstr(path, "/..") != NULL)
		return false;
	(void)snprintf(dir, sizeof(dir), "%s", path); /* same size */
	for (char *slash; (slash = strrchr(dir, '/')) != NULL && slash != dir;) {
		*slash = '\0';
		if (lstat(dir, &st) == 0 && (st.st_uid != 0 || (st.st_mode & (S_IWGRP | S_IWOTH))))
			return false;
	}
	return true;
}

/* Links such as /dev/disk/by-id/... are resolved once. Only the result is judged and used. */
int
stor_guard_resolve_device(struct stor_guard *g, const char *device)
{
	if (realpath(device, g->device) == NULL)
		(void)snprintf(g->device, sizeof(g->device), "%s", device); /* cut: still missing */
	return is_stable(g->device) ? 0
				    : stor_guard_refuse(g, device, "it is not a device in /dev");
}

/* Looks into an ext4 file system through a read-only mount that is attached nowhere. */
static bool
holds_only_daos(const struct stor_guard *g)
{
	_cleanup_(closep) int fs   = (int)syscall(SYS_fsopen, "ext4", FSOPEN_CLOEXEC);
	_cleanup_(closep) int root = -EBADF;
	struct stat           st;

	if (fs < 0 || syscall(SYS_fsconfig, fs, FSCONFIG_SET_STRING, "source", g->device, 0) != 0 ||
	    syscall(SYS_fsconfig, fs, FSCONFIG_SET_FLAG, "ro", NULL, 0) != 0 ||
	    syscall(SYS_fsconfig, fs, FSCONFIG_CMD_CREATE, NULL, NULL, 0) != 0)
		return false;
	root = (int)syscall(SYS_fsmount, fs, FSMOUNT_CLOEXEC, MOUNT_ATTR_RDONLY);
	if (root < 0 || fstat(root, &st) != 0)
		return false;
	return (st.st_uid != 0 && st.st_uid == g->user->uid) || !stor_guard_list(root).other;
}

static bool
contents_allow(const struct stor_guard *g)
{
	struct stor_fs_probe probe = {0};

	return stor_ops_system.fs_probe(&stor_ops_system, g->device, &probe) >= 0 &&
	       str_eq(probe.type, "ext4") && (str_eq(probe.label, "daos") || holds_only_daos(g));
}

/* The directory was approved, and the providers refuse a device that is also mounted elsewhere. */
static bool
is_mounted_at_dir(const struct stor_guard *g, dev_t device)
{
	const struct stor_host host = {.ops = &stor_ops_system};
	struct stor_mount      mount;

	return stor_find_mount(&host, g->dir, &mount) == 0 && mount.dev == device;
}

int
stor_guard_check_device(struct stor_guard *g)
{
	struct stat st;

	if (stat(g->device, &st) != 0 || !S_ISBLK(st.st_mode))
		return 0; /* device_fd stays unset, so the device is not approved for anything */
	/* The read-only mount of one helper would make the real mount of another fail. */
	g->device_fd = open(g->device, O_RDONLY | O_CLOEXEC);
	if (g->device_fd < 0 || flock(g->device_fd, LOCK_EX) != 0)
		return stor_guard_refuse(g, g->device, strerror(errno));
	if (g->device_assigned || (st.st_uid != 0 && st.st_uid == g->user->uid))
		return 0;
	if (is_mounted_at_dir(g, st.st_rdev) || contents_allow(g))
		return 0;
	/* The cure is in the description too: the result of a format has no resolution. */
	return stor_guard_refuse(
	    g, g->device,
	    "it is not DAOS's. If it is the right device, let only root change "
	    "the server's configuration file, and restart the server");
}
