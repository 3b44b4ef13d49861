/*
 * Decides whether a directory is DAOS's. Devices are judged in guard_device.c, and guard_ops.c
 * enforces both decisions while the request runs.
 */
#include "storage/guard.h"

#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/statfs.h>

#include "common/fs.h"
#include "common/safe_path.h"
#include "common/str.h"
#include "guard_private.h"
#include "storage_private.h"

int
stor_guard_refuse(struct stor_guard *g, const char *path, const char *why)
{
	(void)fault_set(&g->refusal, FAULT_STORAGE_PATH_ACCESS_DENIED,
			"the privileged helper refuses %.700s: %s", path, why);
	fault_resolve(&g->refusal,
		      "use a path without symbolic links, and either give it to the user of "
		      "daos_server (chown) or name it in a server configuration file that only "
		      "root can change");
	return -EACCES;
}

bool
stor_guard_is_metadata(const char *name)
{
	return str_eq(name, STOR_GUARD_META_DIR) || str_eq(name, STOR_GUARD_META_DIR ".staging") ||
	       str_eq(name, STOR_GUARD_META_DIR ".old");
}

struct stor_guard_contents
stor_guard_list(int dir_fd)
{
	struct stor_guard_contents found = {0};
	char                       path[PATH_OF_FD_MAX];
	DIR                       *dir = opendir(path_of_fd(dir_fd, path));

	if (dir == NULL)
		return (struct stor_guard_contents){.other = true};
	for (struct dirent *d; (d = readdir(dir)) != NULL;) {
		const char *name = d->d_name;

		if (stor_guard_is_metadata(name))
			found.metadata = true;
		else if (!str_eq(name, ".") && !str_eq(name, "..") && !str_eq(name, "lost+found"))
			found.other = true;
		if (str_eq(name, "superblock") || str_eq(name, STOR_MARKER) ||
		    str_eq(name, "daos_nvme.conf") || str_eq(name, "daos_sys") ||
		    str_eq(name, "NEWBORNS"))
			found.engine = true;
	}
	(void)closedir(dir); /* only read */
	return found;
}

bool
stor_guard_may_create(const struct stor_guard *g)
{
	return g->dir_assigned ||
	       (g->use != STOR_GUARD_FILES && fnmatch("/mnt/*", g->dir, FNM_PATHNAME) == 0);
}

static bool
belongs_to_daos(const struct stor_guard *g, int fd, const struct stat *st,
		const struct stat *parent)
{
	uid_t                      uid = g->user->uid;
	struct stor_guard_contents has;

	if (g->dir_assigned || g->mounted || (uid != 0 && st->st_uid == uid))
		return true;
	has = stor_guard_list(fd);
	if (uid == 0) /* root owns the system's directories too, so only the contents tell */
		return has.engine || !has.other;
	if (has.other || st->st_uid != 0)
		return false;
	if (parent->st_uid == uid)
		return true;
	return st->st_dev == parent->st_dev ? stor_guard_may_create(g)
					    : has.metadata && !(st->st_mode & (S_IWGRP | S_IWOTH));
}

int
stor_guard_open_mount_point(struct stor_guard *g)
{
	_cleanup_(closep) int fd = path_resolve(g->dir, PATH_NO_LINKS);
	struct stat           st, parent;
	struct statfs         fs;

	if (fd < 0)
		return fd == -ENOENT ? fd : stor_guard_refuse(g, g->dir, path_strerror(fd));
	if (fstat(fd, &st) != 0 || fstatat(fd, "..", &parent, 0) != 0 || fstatfs(fd, &fs) != 0)
		return stor_guard_refuse(g, g->dir, strerror(errno));
	/* A user also owns the directories of their processes and control groups. */
	if (fs.f_type == PROC_SUPER_MAGIC || fs.f_type == CGROUP2_SUPER_MAGIC ||
	    !belongs_to_daos(g, fd, &st, &parent))
		return stor_guard_refuse(g, g->dir, "it is not a directory of DAOS");
	return TAKE_FD(fd);
}

static int
set_dir(struct stor_guard *g, const char *dir)
{
	_cleanup_(freep) char *normal = fs_join("", dir);
	_cleanup_(closep) int  fd     = -EBADF;

	if (normal == NULL)
		return -ENOMEM;
	if (dir[0] != '/' || str_eq(normal, "/") || strstr(dir, "/../") || str_ends(dir, "/.."))
		return stor_guard_refuse(g, dir,
					 "it is not an absolute path below / without \"..\"");
	fd = path_resolve(normal, PATH_NO_LINKS);
	if (fd == -ELOOP || fd == -ENAMETOOLONG)
		return stor_guard_refuse(g, dir, path_strerror(fd));
	(void)snprintf(g->dir, sizeof(g->dir), "%s", normal); /* the length was just checked */
	return 0;
}

static int
check_mount(struct stor_guard *g)
{
	_cleanup_(closep) int fd = stor_guard_open_mount_point(g);

	/* A missing directory is judged when it is created, which is the first step. */
	return fd < 0 && fd != -ENOENT ? fd : stor_guard_check_device(g);
}

int
stor_guard_begin(struct stor_guard *g, const struct pbin_user *user, enum stor_guard_use use,
		 const char *dir, const char *device)
{
	int r = 0;

	*g = (struct stor_guard){.user = user, .use = use, .device_fd = -EBADF};
	stor_guard_ops_init(&g->ops);
	if (!str_empty(dir))
		r = set_dir(g, dir);
	if (r == 0 && !str_empty(device))
		r = stor_guard_resolve_device(g, device);
	if (r == 0 && !str_empty(dir))
		stor_guard_find_assignment(g);
	if (r == 0 && use != STOR_GUARD_FILES)
		r = check_mount(g);
	pbin_act_as_user(user);
	return r;
}

int
stor_guard_end(struct stor_guard *g, int r, struct fault *f)
{
	pbin_act_as_root();
	closep(&g->device_fd);
	if (!g->refusal.set)
		return r;
	if (f != NULL)
		*f = g->refusal;
	return -EACCES;
}
