/* Asks the kernel about the file system itself. Loop and mapper devices count as disks. */
#include "common/fs_memory.h"

#include <libgen.h>
#include <limits.h>
#include <linux/magic.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>

#include "common/str.h"
#include "common/util.h"

#define UPPER_OPTION ",upperdir="

static bool
is_ram_device(dev_t device)
{
	char link[64], target[PATH_MAX] = "";

	(void)snprintf(link, sizeof(link), "/sys/dev/block/%u:%u", major(device), minor(device));
	return readlink(link, target, sizeof(target) - 1) > 0 &&
	       (strstr(target, "/virtual/block/ram") != NULL ||
		strstr(target, "/virtual/block/zram") != NULL);
}

static bool
keeps_files_in_memory(const char *path)
{
	struct statfs fs;
	struct stat   st;

	if (statfs(path, &fs) != 0 || stat(path, &st) != 0)
		return false;
	return fs.f_type == TMPFS_MAGIC || (uint32_t)fs.f_type == RAMFS_MAGIC ||
	       is_ram_device(st.st_dev);
}

/* A container cannot see the upper directory of its root, which then counts as a disk. */
static bool
overlay_writes_to_memory(dev_t device)
{
	FILE         *table = setmntent("/proc/self/mounts", "re");
	struct mntent entry;
	char          line[4 * PATH_MAX];
	bool          found = false;

	if (table == NULL)
		return false;
	while (!found && getmntent_r(table, &entry, line, sizeof(line)) != NULL) {
		char       *upper = strstr(entry.mnt_opts, UPPER_OPTION);
		struct stat st;

		if (upper == NULL || stat(entry.mnt_dir, &st) != 0 || st.st_dev != device)
			continue;
		upper += strlen(UPPER_OPTION);
		upper[strcspn(upper, ",")] = '\0';
		found                      = keeps_files_in_memory(upper);
	}
	(void)endmntent(table);
	return found;
}

bool
fs_is_in_memory(const char *path)
{
	_cleanup_(freep) char *copy = realpath(path, NULL) ?: strdup(path);
	char                  *part = copy;
	struct statfs          fs;
	struct stat            st;

	if (str_empty(copy))
		return false;
	while (stat(part, &st) != 0) {
		if (errno != ENOENT || str_eq(part, "."))
			return false;
		part = dirname(part);
	}
	if (statfs(part, &fs) != 0 || fs.f_type != OVERLAYFS_SUPER_MAGIC)
		return keeps_files_in_memory(part);
	/* Only the directories of an overlay have its device number. */
	return (S_ISDIR(st.st_mode) || stat(dirname(part), &st) == 0) &&
	       overlay_writes_to_memory(st.st_dev);
}

bool
fs_device_is_in_memory(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISBLK(st.st_mode) && is_ram_device(st.st_rdev);
}
