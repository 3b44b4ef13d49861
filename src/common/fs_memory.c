/* Asks the kernel about a file system, and about the devices and files below it. */
#include "common/fs_memory.h"

#include <glob.h>
#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#include "common/fs.h"
#include "common/str.h"
#include "common/util.h"

#define UPPER_OPTION          ",upperdir="
#define LAYERS_MAX            8
#define INITIAL_PID_NAMESPACE 0xEFFFFFFCU /* its inode, PROC_PID_INIT_INO in the kernel */

static bool keeps_files_in_memory(const char *path, int layer);

/* A file that is deleted or in another mount namespace tells nothing. */
static bool
loop_file_is_in_memory(const char *disk, int layer)
{
	_cleanup_(freep) char *path = str_format("%s/loop/backing_file", disk), *file = NULL;

	return path != NULL && fs_read_file(path, PATH_MAX + 1, &file, NULL) == 0 &&
	       keeps_files_in_memory(str_trim(file), layer);
}

/* `entry` leads to a block device in sysfs. A volume loses its data with any of its members. */
static bool
entry_is_in_memory(const char *entry, int layer)
{
	_cleanup_(freep) char *disk = realpath(entry, NULL);
	char                   path[PATH_MAX + 16];
	glob_t                 members = {0};
	bool                   found   = false;

	if (disk == NULL || layer == LAYERS_MAX)
		return false;
	(void)snprintf(path, sizeof(path), "%s/partition", disk);
	if (fs_exists(path))
		*strrchr(disk, '/') = '\0';
	if (strstr(disk, "/virtual/block/ram") != NULL ||
	    strstr(disk, "/virtual/block/zram") != NULL || loop_file_is_in_memory(disk, layer + 1))
		return true;
	(void)snprintf(path, sizeof(path), "%s/slaves/*", disk);
	if (glob(path, GLOB_NOSORT, NULL, &members) == 0)
		for (size_t i = 0; !found && i < members.gl_pathc; i++)
			found = entry_is_in_memory(members.gl_pathv[i], layer + 1);
	globfree(&members);
	return found;
}

static bool
device_is_in_memory(dev_t device, int layer)
{
	char entry[64];

	(void)snprintf(entry, sizeof(entry), "/sys/dev/block/%u:%u", major(device), minor(device));
	return entry_is_in_memory(entry, layer);
}

/* A loop device can have a block device for its file, and /dev is in memory itself. */
static bool
keeps_files_in_memory(const char *path, int layer)
{
	struct statfs fs;
	struct stat   st;

	if (statfs(path, &fs) != 0 || stat(path, &st) != 0)
		return false;
	if (S_ISBLK(st.st_mode))
		return device_is_in_memory(st.st_rdev, layer);
	return fs.f_type == TMPFS_MAGIC || (uint32_t)fs.f_type == RAMFS_MAGIC ||
	       device_is_in_memory(st.st_dev, layer);
}

/* A boot image that was built in a container can have the marks too, so the namespace counts as well. */
static bool
is_root_of_container(dev_t device)
{
	struct stat root, pids;

	if (stat("/", &root) != 0 || root.st_dev != device ||
	    stat("/proc/self/ns/pid", &pids) != 0 || pids.st_ino == INITIAL_PID_NAMESPACE)
		return false;
	return fs_exists("/.dockerenv") || fs_exists("/run/.containerenv") ||
	       fs_exists("/run/systemd/container") || getenv("container") != NULL ||
	       getenv("KUBERNETES_SERVICE_HOST") != NULL;
}

/*
 * The path is the one from the time of the mount, and may lead elsewhere by now. An overlay reports the
 * size of its real upper file system.
 */
static enum fs_backing
backing_of_upper(const char *upper, const struct statfs *overlay)
{
	struct statfs fs;

	if (statfs(upper, &fs) != 0 || fs.f_type == OVERLAYFS_SUPER_MAGIC ||
	    fs.f_blocks != overlay->f_blocks)
		return FS_BACKING_UNKNOWN;
	return keeps_files_in_memory(upper, 0) ? FS_BACKING_MEMORY : FS_BACKING_DISK;
}

static enum fs_backing
backing_of_overlay(dev_t device, const struct statfs *overlay)
{
	FILE           *table = setmntent("/proc/self/mounts", "re");
	struct mntent   entry;
	char            line[4 * PATH_MAX];
	enum fs_backing found = FS_BACKING_UNKNOWN;

	if (table == NULL)
		return found;
	while (found == FS_BACKING_UNKNOWN &&
	       getmntent_r(table, &entry, line, sizeof(line)) != NULL) {
		char       *upper = strstr(entry.mnt_opts, UPPER_OPTION);
		struct stat st;

		if (upper == NULL || stat(entry.mnt_dir, &st) != 0 || st.st_dev != device)
			continue;
		upper += strlen(UPPER_OPTION);
		upper[strcspn(upper, ",")] = '\0';
		found                      = backing_of_upper(upper, overlay);
	}
	(void)endmntent(table);
	return found;
}

enum fs_backing
fs_backing_of(const char *path)
{
	_cleanup_(freep) char *copy = realpath(path, NULL) ?: strdup(path);
	char                  *part = copy;
	struct statfs          fs;
	struct stat            st;
	enum fs_backing        backing;

	if (str_empty(copy))
		return FS_BACKING_DISK;
	while (stat(part, &st) != 0) {
		if (errno != ENOENT || str_eq(part, "."))
			return FS_BACKING_DISK;
		part = dirname(part);
	}
	if (statfs(part, &fs) != 0 || fs.f_type != OVERLAYFS_SUPER_MAGIC)
		return keeps_files_in_memory(part, 0) ? FS_BACKING_MEMORY : FS_BACKING_DISK;
	/* Only the directories of an overlay have its device number. */
	if (!S_ISDIR(st.st_mode) && stat(dirname(part), &st) != 0)
		return FS_BACKING_DISK;
	backing = backing_of_overlay(st.st_dev, &fs);
	/* No container can see the upper directory of its root, which is usually on a disk. */
	if (backing == FS_BACKING_UNKNOWN && is_root_of_container(st.st_dev))
		return FS_BACKING_DISK;
	return backing;
}

bool
fs_device_is_in_memory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISBLK(st.st_mode) && device_is_in_memory(st.st_rdev, 0);
}
