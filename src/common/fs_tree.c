/*
 * Removes trees through directory descriptors. A first pass only looks for mount points, so that a
 * refusal leaves the tree whole. The second pass checks each directory again before it enters.
 */
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/str.h"

#define FDINFO_MAX 4096

enum pass {
	PASS_LOOK,
	PASS_REMOVE,
};

/* 0 when the kernel does not say. */
static uint32_t
mount_id(int fd)
{
	static const char      key[] = "mnt_id:\t";
	_cleanup_(freep) char *text  = NULL;
	char                   path[64], *value;
	uint32_t               id;

	(void)snprintf(path, sizeof(path), "/proc/self/fdinfo/%d", fd); /* fits */
	if (fs_read_file(path, FDINFO_MAX, &text, NULL) < 0)
		return 0;
	value = strstr(text, key);
	if (value == NULL)
		return 0;
	value += strlen(key);
	value[strcspn(value, "\n")] = '\0';
	return str_to_u32(value, 10, &id) == 0 ? id : 0;
}

/* Before Linux 5.8, statx() does not report mount points. Without /proc, only the device tells. */
static int
compare_with_parent(int dir)
{
	_cleanup_(closep) int parent = openat(dir, "..", O_PATH | O_CLOEXEC);
	struct stat           inner, outer;

	if (parent < 0 || fstat(dir, &inner) != 0 || fstat(parent, &outer) != 0)
		return -errno;
	if (inner.st_dev != outer.st_dev || inner.st_ino == outer.st_ino)
		return -EBUSY;
	return mount_id(dir) == mount_id(parent) ? 0 : -EBUSY;
}

/* The kernel itself refuses to unlink a file that is a mount point. */
static int
refuse_mount(int fd, bool is_dir)
{
	struct statx st;

	if (statx(fd, "", AT_EMPTY_PATH, 0, &st) == 0 &&
	    (st.stx_attributes_mask & STATX_ATTR_MOUNT_ROOT) != 0)
		return (st.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 ? -EBUSY : 0;
	return is_dir ? compare_with_parent(fd) : 0;
}

static int visit(int parent, const char *name, enum pass pass);

static int
visit_entries(int dir_fd, enum pass pass) /* NOLINT(misc-no-recursion) */
{
	_cleanup_(closep) int fd  = openat(dir_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR                  *dir = fd < 0 ? NULL : fdopendir(fd);
	int                   r   = 0;

	if (dir == NULL)
		return -errno;
	(void)TAKE_FD(fd); /* closedir() closes it */
	while (r == 0) {
		struct dirent *d;

		errno = 0;
		d     = readdir(dir);
		if (d == NULL) {
			r = -errno;
			break;
		}
		if (!str_eq(d->d_name, ".") && !str_eq(d->d_name, ".."))
			r = visit(dir_fd, d->d_name, pass);
	}
	(void)closedir(dir); /* it was only read */
	return r;
}

static int
visit(int parent, const char *name, enum pass pass) /* NOLINT(misc-no-recursion) */
{
	_cleanup_(closep) int fd = openat(parent, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	struct stat           st;
	int                   r;

	if (fd < 0 || fstat(fd, &st) != 0)
		return errno == ENOENT ? 0 : -errno;
	r = refuse_mount(fd, S_ISDIR(st.st_mode));
	if (r == 0 && S_ISDIR(st.st_mode))
		r = visit_entries(fd, pass);
	if (r == -EBUSY || pass == PASS_LOOK)
		return r == -EBUSY ? r : 0;
	/* An empty directory can be removed although it cannot be read. */
	if (unlinkat(parent, name, S_ISDIR(st.st_mode) ? AT_REMOVEDIR : 0) == 0 || errno == ENOENT)
		return 0;
	return r < 0 ? r : -errno;
}

int
fs_remove_tree(const char *path)
{
	_cleanup_(freep) char *name = strdup(path);

	if (name == NULL)
		return -ENOMEM;
	/* A slash at the end would follow a link. */
	for (size_t len = strlen(name); len > 1 && name[len - 1] == '/'; len--)
		name[len - 1] = '\0';
	return visit(AT_FDCWD, name, PASS_LOOK) ?: visit(AT_FDCWD, name, PASS_REMOVE);
}
