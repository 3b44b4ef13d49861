/*
 * The system's operations as the guard allows them. An operation that is not replaced here runs with
 * the user's rights. Those that become root work through descriptors, so that the user cannot
 * redirect them by renaming a directory or planting a link.
 */
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/statfs.h>

#include "common/fs.h"
#include "common/safe_path.h"
#include "common/str.h"
#include "guard_private.h"
#include "storage_private.h"

static const struct stor_ops *const sys = &stor_ops_system;

static struct stor_guard *
guard_of(const struct stor_ops *o)
{
	return container_of(o, struct stor_guard, ops);
}

/* Ends a section that pbin_act_as_root() began, and passes its result on. */
static int
drop_root(const struct stor_ops *o, int r)
{
	pbin_act_as_user(guard_of(o)->user);
	return r;
}

static bool
guard_is_root(const struct stor_ops *o)
{
	return true;
}

/* ---- mounts ---- */

/* Gives the root of the new file system to the user, who does all further work in it. */
static int
give_mount(const struct stor_guard *g, int covered_fd)
{
	const char           *name   = strrchr(g->dir, '/') + 1;
	_cleanup_(closep) int parent = openat(covered_fd, "..", O_PATH | O_CLOEXEC);
	_cleanup_(closep) int root   = -EBADF;
	char                  link[PATH_OF_FD_MAX], now[PATH_MAX] = "";

	/* A mount point cannot be renamed, but the directory could until it was one. */
	if (parent < 0 || readlink(path_of_fd(covered_fd, link), now, sizeof(now) - 1) < 0)
		return -errno;
	if (!str_eq(now, g->dir))
		return -ESTALE;
	root = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	return root >= 0 && fchown(root, g->user->uid, g->user->gid) == 0 ? 0 : -errno;
}

static int
mount_approved(struct stor_guard *g, struct stor_mount_args args, bool is_new)
{
	_cleanup_(closep) int fd = stor_guard_open_mount_point(g);
	char                  link[PATH_OF_FD_MAX];
	int                   r;

	if (fd < 0)
		return fd;
	args.target = path_of_fd(fd, link);
	r           = sys->mount(sys, &args);
	g->mounted  = r == 0;
	return r == 0 && is_new ? give_mount(g, fd) : r;
}

static int
guard_mount(const struct stor_ops *o, const struct stor_mount_args *args)
{
	struct stor_guard *g     = guard_of(o);
	bool               tmpfs = str_eq(args->fstype, "tmpfs");

	if (g->use == STOR_GUARD_FILES || !str_eq(args->target, g->dir))
		return -EPERM;
	if (!tmpfs && (g->device_fd < 0 || !str_eq(args->source, g->device)))
		return -ENOTBLK;
	pbin_act_as_root();
	return drop_root(o, mount_approved(g, *args, tmpfs || g->use == STOR_GUARD_FORMAT));
}

/* The parent of the approved mount. A descriptor of the mount itself would keep it busy. */
static int
open_mount_parent(struct stor_guard *g)
{
	_cleanup_(closep) int fd = stor_guard_open_mount_point(g);
	struct statfs         fs;
	int                   parent;

	if (fd < 0)
		return fd;
	if (fstatfs(fd, &fs) != 0 || (fs.f_type != TMPFS_MAGIC && fs.f_type != EXT4_SUPER_MAGIC))
		return stor_guard_refuse(g, g->dir, "DAOS does not mount this type of file system");
	parent = openat(fd, "..", O_PATH | O_CLOEXEC);
	return parent < 0 ? -errno : parent;
}

static int
guard_unmount(const struct stor_ops *o, const char *target)
{
	struct stor_guard    *g      = guard_of(o);
	_cleanup_(closep) int parent = -EBADF;
	char                  link[PATH_OF_FD_MAX], path[PATH_MAX];

	if (g->use == STOR_GUARD_FILES || !str_eq(target, g->dir))
		return -EPERM;
	pbin_act_as_root();
	parent = open_mount_parent(g);
	if (parent < 0)
		return drop_root(o, parent);
	(void)snprintf(path, sizeof(path), "%s%s", path_of_fd(parent, link), strrchr(target, '/'));
	g->mounted = false;
	return drop_root(o, umount2(path, UMOUNT_NOFOLLOW) == 0 ? 0 : -errno);
}

static int
guard_lock_dir(const struct stor_ops *o, const char *path, int *ret_fd)
{
	_cleanup_(closep) int fd = -EBADF;
	char                  link[PATH_OF_FD_MAX];

	pbin_act_as_root();
	fd = path_resolve(path, PATH_NO_LINKS);
	return drop_root(o, fd < 0 ? fd : sys->lock_dir(sys, path_of_fd(fd, link), ret_fd));
}

/* ---- devices ---- */

static int
guard_fs_probe(const struct stor_ops *o, const char *device, struct stor_fs_probe *ret)
{
	if (str_eq(device, guard_of(o)->device))
		pbin_act_as_root();
	return drop_root(o, sys->fs_probe(sys, device, ret));
}

static int
guard_claim_check(const struct stor_ops *o, const char *device, struct fault *f)
{
	if (str_eq(device, guard_of(o)->device))
		pbin_act_as_root();
	return drop_root(o, sys->claim_check(sys, device, f));
}

/* The only program that the providers run is mkfs, on the request's device. */
static int
guard_run(const struct stor_ops *o, char *const *argv, char *why, size_t size)
{
	struct stor_guard    *g  = guard_of(o);
	_cleanup_(closep) int fd = -EBADF;

	if (g->use != STOR_GUARD_FORMAT || g->device_fd < 0)
		return -EPERM;
	pbin_act_as_root();
	/* An unmount may have uncovered another directory: erase nothing that cannot be mounted. */
	fd = stor_guard_open_mount_point(g);
	return drop_root(o, fd < 0 ? fd : sys->run(sys, argv, why, size));
}

/* ---- directories ---- */

/* The control metadata directory directly in an assigned directory, which may be root's. */
static bool
is_assigned_metadata(const struct stor_guard *g, const char *path)
{
	size_t len = strlen(g->dir);

	return g->dir_assigned && path_is_within(path, g->dir) && path[len] == '/' &&
	       stor_guard_is_metadata(path + len + 1);
}

static int
mkdir_for_user(const struct stor_guard *g, int parent, const char *name, mode_t mode)
{
	_cleanup_(closep) int fd = -EBADF;

	if (mkdirat(parent, name, mode) != 0)
		return -errno;
	fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	if (stor_guard_list(fd).other) /* replaced since it was made */
		return -EEXIST;
	return fchown(fd, g->user->uid, g->user->gid) == 0 && fchmod(fd, mode) == 0 ? 0 : -errno;
}

static int
guard_mkdir(const struct stor_ops *o, const char *path, mode_t mode)
{
	struct stor_guard    *g = guard_of(o);
	const char           *name;
	_cleanup_(closep) int parent = path_resolve_parent(path, PATH_NO_LINKS, &name);
	int                   r      = parent < 0 ? parent : mkdir_for_user(g, parent, name, mode);

	if (parent < 0 || r != -EACCES)
		return r;
	if (!is_assigned_metadata(g, path) &&
	    !(stor_guard_may_create(g) && path_is_within(g->dir, path)))
		return stor_guard_refuse(g, path, "it is not a directory of DAOS");
	pbin_act_as_root();
	return drop_root(o, mkdir_for_user(g, parent, name, mode));
}

/* The owner that a request names is ignored. */
static int
guard_chown(const struct stor_ops *o, const char *path, uid_t uid, gid_t gid)
{
	const struct pbin_user *user = guard_of(o)->user;
	_cleanup_(closep) int   fd   = path_resolve(path, PATH_NO_LINKS);

	if (fd < 0)
		return fd;
	return fchownat(fd, "", user->uid, user->gid, AT_EMPTY_PATH) == 0 ? 0 : -errno;
}

static int
guard_rename(const struct stor_ops *o, const char *from, const char *to)
{
	const struct stor_guard *g = guard_of(o);
	const char              *old_name, *new_name;
	_cleanup_(closep) int    old_dir = path_resolve_parent(from, PATH_NO_LINKS, &old_name);
	_cleanup_(closep) int    new_dir = path_resolve_parent(to, PATH_NO_LINKS, &new_name);

	if (old_dir < 0 || new_dir < 0)
		return MIN(old_dir, new_dir);
	if (is_assigned_metadata(g, from) && is_assigned_metadata(g, to))
		pbin_act_as_root();
	return drop_root(o, renameat(old_dir, old_name, new_dir, new_name) == 0 ? 0 : -errno);
}

/* The user removes the contents. Root removes at most the emptied metadata directory. */
static int
guard_remove_tree(const struct stor_ops *o, const char *path)
{
	const char           *name;
	_cleanup_(closep) int parent = path_resolve_parent(path, PATH_NO_LINKS, &name);
	int                   r;

	if (parent < 0)
		return parent == -ENOENT ? 0 : parent;
	r = sys->remove_tree(sys, path);
	if (r != -EACCES || !is_assigned_metadata(guard_of(o), path))
		return r;
	pbin_act_as_root();
	return drop_root(o, unlinkat(parent, name, AT_REMOVEDIR) == 0 ? 0 : r);
}

/* ---- files: always with the user's rights ---- */

static int
guard_make_file(const struct stor_ops *o, const char *path, uint64_t size_bytes, mode_t mode,
		uid_t uid, gid_t gid)
{
	struct stor_guard    *g = guard_of(o);
	const char           *name;
	_cleanup_(closep) int parent = path_resolve_parent(path, PATH_NO_LINKS, &name);
	_cleanup_(closep) int fd     = -EBADF;
	char                  link[PATH_OF_FD_MAX];
	struct stat           st;

	if (parent < 0)
		return stor_guard_refuse(g, path, path_strerror(parent));
	fd = openat(parent, name, O_RDWR | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, mode);
	if (fd < 0 || fstat(fd, &st) != 0)
		return stor_guard_refuse(g, path, path_strerror(-errno));
	if (!S_ISREG(st.st_mode) || st.st_uid != g->user->uid || st.st_nlink != 1 ||
	    (uint64_t)st.st_size % STOR_FILE_ALIGN != 0)
		return stor_guard_refuse(g, path,
					 "the file exists and is not a block device file of DAOS");
	return sys->make_file(sys, path_of_fd(fd, link), size_bytes, mode, g->user->uid,
			      g->user->gid);
}

static int
guard_write_file(const struct stor_ops *o, const char *path, const void *data, size_t len,
		 mode_t mode, uid_t uid, gid_t gid)
{
	struct stor_guard    *g = guard_of(o);
	const char           *name;
	_cleanup_(closep) int parent = path_resolve_parent(path, PATH_NO_LINKS, &name);
	char                  link[PATH_OF_FD_MAX], pinned[PATH_MAX];

	if (parent < 0)
		return stor_guard_refuse(g, path, path_strerror(parent));
	if (!str_eq(name, "daos_nvme.conf"))
		return stor_guard_refuse(g, path, "the only file that it writes is daos_nvme.conf");
	(void)snprintf(pinned, sizeof(pinned), "%s/%s", path_of_fd(parent, link), name); /* fits */
	return fs_write_atomic(pinned, data, len, mode);
}

static int
guard_read_file(const struct stor_ops *o, const char *path, size_t max_bytes, char **ret,
		size_t *ret_len)
{
	_cleanup_(closep) int fd = path_open_regular(path, PATH_NO_LINKS);
	char                  link[PATH_OF_FD_MAX];

	return fd < 0 ? fd : sys->read_file(sys, path_of_fd(fd, link), max_bytes, ret, ret_len);
}

void
stor_guard_ops_init(struct stor_ops *ops)
{
	*ops             = *sys;
	ops->is_root     = guard_is_root;
	ops->mount       = guard_mount;
	ops->unmount     = guard_unmount;
	ops->lock_dir    = guard_lock_dir;
	ops->fs_probe    = guard_fs_probe;
	ops->claim_check = guard_claim_check;
	ops->run         = guard_run;
	ops->mkdir       = guard_mkdir;
	ops->chown       = guard_chown;
	ops->rename      = guard_rename;
	ops->remove_tree = guard_remove_tree;
	ops->make_file   = guard_make_file;
	ops->write_file  = guard_write_file;
	ops->read_file   = guard_read_file;
}
