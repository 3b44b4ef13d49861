/* Checks, without writing anything, that periodic backups can be saved. */
#include <fcntl.h>
#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/fs.h"
#include "server/host/preflight.h"

/* Shortens path to its longest part that exists. A dangling link exists: mkdir() fails on it. */
static int
find_existing(char **path)
{
	struct stat st;

	while (lstat(*path, &st) != 0) {
		if (errno != ENOENT)
			return -errno;
		*path = dirname(*path);
	}
	return 0;
}

int
srv_check_backup_dir(const struct cfg_server *cfg, struct fault *f)
{
	const char            *dir  = cfg->ms_backup_dir;
	_cleanup_(freep) char *copy = NULL;
	char                  *path;
	int                    r;

	if (str_empty(dir) || dir[0] != '/') /* validation reports a relative path */
		return 0;
	path = copy = strdup(dir);
	if (copy == NULL)
		return fault_plain(f, -ENOMEM, "ms_backup_dir was not checked: out of memory");
	r = find_existing(&path);
	if (r == 0 && !fs_is_dir(path))
		r = -ENOTDIR;
	/* The server lists the directory itself, but none of its parents. */
	if (r == 0 && faccessat(AT_FDCWD, path, W_OK | X_OK | (str_eq(path, dir) ? R_OK : 0),
				AT_EACCESS) != 0)
		r = -errno;
	if (r == 0)
		return 0;
	(void)fault_plain(f, r, "ms_backup_dir %s cannot be %s on this host: %s", dir,
			  fs_is_dir(dir) ? "written" : "created", strerror(-r));
	fault_resolve(f, "make it a directory that the user of daos_server can write");
	return r;
}
