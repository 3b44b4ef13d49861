/*
 * Keeps the original owners of device files in /run, one record a file. A reboot clears both the
 * records and /dev.
 */
#include "owner.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "sysfs.h"

#define RECORD_DIR "/run/daos_device_owners"

struct record {
	uid_t old_uid;
	gid_t old_gid;
	uid_t new_uid;
};

/* Base names are unique: VFIO groups are numbers, the other files start with "nvme". */
static const char *
record_path(const struct dev_env *env, const char *name, char path[SYSFS_PATH_MAX])
{
	return dev_sysfs_path(env, path, RECORD_DIR "/%s", basename(name));
}

/* False when there is no record for the file's present owner. */
static bool
read_record(const char *path, const struct stat *device, struct record *ret)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);

	return fd >= 0 && read(fd, ret, sizeof(*ret)) == sizeof(*ret) &&
	       ret->new_uid == device->st_uid;
}

int
dev_owner_set(const struct dev_env *env, const char *name, uid_t uid, gid_t gid)
{
	char          device[SYSFS_PATH_MAX], dir[SYSFS_PATH_MAX], path[SYSFS_PATH_MAX];
	struct record record;
	struct stat   st;
	int           r;

	if (lstat(dev_sysfs_path(env, device, "/dev/%s", name), &st) != 0)
		return errno == ENOENT ? 0 : -errno;
	if (!read_record(record_path(env, name, path), &st, &record))
		record = (struct record){.old_uid = st.st_uid, .old_gid = st.st_gid};
	record.new_uid = uid;
	r              = fs_mkdir_all(dev_sysfs_path(env, dir, RECORD_DIR), 0700);
	if (r == 0)
		r = fs_write_atomic(path, &record, sizeof(record), 0600);
	return r == 0 && lchown(device, uid, gid) != 0 ? -errno : r;
}

int
dev_owner_restore(const struct dev_env *env, const char *name)
{
	char          device[SYSFS_PATH_MAX], path[SYSFS_PATH_MAX];
	struct record record;
	struct stat   st;

	(void)record_path(env, name, path);
	if (lstat(dev_sysfs_path(env, device, "/dev/%s", name), &st) == 0 &&
	    read_record(path, &st, &record) && lchown(device, record.old_uid, record.old_gid) != 0)
		return -errno;
	return unlink(path) == 0 || errno == ENOENT ? 0 : -errno;
}
