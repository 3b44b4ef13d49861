/*
 * The directories and files of a collection. They usually lie in /tmp under a predictable name, so
 * nothing that is already there is trusted: owners are checked on descriptors, and a file is always
 * a new one that replaces whatever had its name.
 */
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fs.h"
#include "common/safe_path.h"
#include "support_private.h"

#define DIR_MODE      0700
#define SERVER_SUFFIX ".server"

static int
open_dir(const char *path, bool create)
{
	const char           *name;
	_cleanup_(closep) int parent = path_resolve_parent(path, PATH_OWN_LINKS, &name);
	int                   fd;

	if (parent < 0)
		return parent;
	if (create && mkdirat(parent, name, DIR_MODE) != 0 && errno != EEXIST)
		return -errno;
	fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

int
sup_open_dir(const char *path, enum sup_dir_kind kind, struct fault *f)
{
	_cleanup_(closep) int fd = open_dir(path, kind != SUP_DIR_EXISTING_FOLDER);
	struct stat           st;

	if (fd < 0)
		return fault_plain(f, fd, "cannot use directory %s: %s", path,
				   fd == -ENOTDIR ? "it is a symbolic link or a file"
						  : path_strerror(fd));
	if (fstat(fd, &st) != 0)
		return -errno;
	if (st.st_uid != geteuid() && (kind == SUP_DIR_PRIVATE || st.st_uid != 0))
		return fault_plain(
		    f, -EPERM,
		    "directory %s belongs to another user (uid %u): choose another --target-folder",
		    path, (unsigned)st.st_uid);
	if (kind == SUP_DIR_PRIVATE && fchmod(fd, DIR_MODE) != 0)
		return fault_plain(f, -errno, "cannot make %s private: %s", path, strerror(errno));
	return TAKE_FD(fd);
}

int
sup_make_dir(const char *folder, const char *below, struct fault *f)
{
	_cleanup_(freep) char *top  = fs_join("", folder);
	_cleanup_(freep) char *path = top ? str_format("%s/%s/", top, below) : NULL;

	if (path == NULL)
		return -ENOMEM;
	for (char *end = path; (end = strchr(end + 1, '/')) != NULL; *end = '/') {
		_cleanup_(closep) int fd  = -EBADF;
		size_t                len = (size_t)(end - path);

		*end = '\0';
		if (end[-1] == '/')
			continue;
		if (len < strlen(top) && fs_exists(path))
			continue; /* above the folder only links matter, and each open checks them */
		fd = sup_open_dir(path, len > strlen(top) ? SUP_DIR_PRIVATE : SUP_DIR_FOLDER, f);
		if (fd < 0)
			return fd;
	}
	return 0;
}

int
sup_create_file(const char *path, struct fault *f)
{
	const char           *name;
	_cleanup_(closep) int parent = path_resolve_parent(path, PATH_OWN_LINKS, &name);
	_cleanup_(closep) int fd     = -EBADF;
	char                  dir[PATH_OF_FD_MAX], temporary[PATH_MAX];
	int                   r = parent;

	if (parent >= 0) {
		(void)snprintf(temporary, sizeof(temporary), "%s/.daos-XXXXXX",
			       path_of_fd(parent, dir));
		fd = mkostemp(temporary, O_CLOEXEC);
		if (fd >= 0 && renameat(AT_FDCWD, temporary, parent, name) == 0)
			return TAKE_FD(fd);
		r = -errno;
		if (fd >= 0)
			(void)unlink(temporary); /* r is the error that matters */
	}
	return fault_plain(f, r, "cannot create %s: %s", path, path_strerror(r));
}

static bool
is_foreign_dir(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid != geteuid();
}

char *
sup_server_folder(const char *folder)
{
	_cleanup_(freep) char *top    = fs_join("", folder);
	_cleanup_(freep) char *parent = fs_join(folder, "..");
	_cleanup_(freep) char *of_dmg = fs_join(folder, "DmgSystemLogs");
	bool                   taken;

	if (top == NULL || parent == NULL || of_dmg == NULL)
		return NULL;
	taken = is_foreign_dir(of_dmg) || (is_foreign_dir(top) && eaccess(top, X_OK) != 0);
	return taken && eaccess(parent, W_OK) == 0 ? str_format("%s" SERVER_SUFFIX, top)
						   : strdup(folder);
}

char *
sup_find_server_folder(const char *folder)
{
	_cleanup_(freep) char *top  = fs_join("", folder);
	_cleanup_(freep) char *path = top != NULL ? str_format("%s" SERVER_SUFFIX, top) : NULL;

	return path != NULL && is_foreign_dir(path) ? TAKE_PTR(path) : NULL;
}
