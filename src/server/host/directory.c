/* Judges a directory by the longest part of its path that exists. */
#include "server/host/directory.h"

#include <libgen.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/fs.h"

int
srv_dir_find_existing(const char *path, char **ret)
{
	_cleanup_(freep) char *copy = strdup(path);
	char                  *part = copy;
	struct stat            st;

	if (copy == NULL)
		return -ENOMEM;
	/* With a slash at the end, lstat() would follow a link. */
	for (size_t n = strlen(copy); n > 1 && copy[n - 1] == '/'; n--)
		copy[n - 1] = '\0';
	while (lstat(part, &st) != 0) {
		if (errno != ENOENT)
			return -errno;
		part = dirname(part);
	}
	if (!fs_is_dir(part))
		return -ENOTDIR;
	*ret = strdup(part);
	return *ret == NULL ? -ENOMEM : 0;
}

int
srv_dir_check_writable(const char *path)
{
	_cleanup_(freep) char *existing = NULL;
	int                    r        = srv_dir_find_existing(path, &existing);

	/* The server lists the directory itself, but none of its parents. */
	if (r == 0 && eaccess(existing, W_OK | X_OK | (fs_is_dir(path) ? R_OK : 0)) != 0)
		r = -errno;
	return r ?: fs_check_failed(existing);
}
