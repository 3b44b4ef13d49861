/* Links are followed as far as they can be read; the rest of a path is normalized as text. */
#include "path.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/str.h"

#define LINKS_MAX 40 /* as in the kernel */

/* Whether only root can change the directories that lead to an absolute path without links. */
static bool
is_in_roots_dirs(const char *path)
{
	char        dir[PATH_MAX];
	struct stat st;

	(void)snprintf(dir, sizeof(dir), "%s", path); /* same size */
	for (char *slash; (slash = strrchr(dir, '/')) != NULL && slash != dir;) {
		*slash = '\0';
		if (lstat(dir, &st) != 0 || !S_ISDIR(st.st_mode) || st.st_uid != 0 ||
		    (st.st_mode & (S_IWGRP | S_IWOTH)) != 0)
			return false;
	}
	return true;
}

/* `done` has no slash at its end, so the root is "". False when the path leads nowhere. */
static bool
walk(const char *path, bool only_roots, char done[PATH_MAX])
{
	char     todo[PATH_MAX], link[PATH_MAX];
	unsigned links = 0;

	if (snprintf(todo, sizeof(todo), "%s", path) >= PATH_MAX)
		return false;
	for (const char *name = todo; *name != '\0';) {
		size_t      len = strcspn(name, "/"), end = strlen(done);
		const char *rest = name + len + (name[len] == '/');
		ssize_t     n    = -1;

		if (len == 2 && str_starts(name, "..")) {
			done[end > 0 ? strrchr(done, '/') - done : 0] = '\0';
		} else if (len > 1 || (len == 1 && name[0] != '.')) {
			if (end + 1 + len >= PATH_MAX)
				return false;
			(void)snprintf(done + end, PATH_MAX - end, "/%.*s", (int)len, name);
			n = readlink(done, link, sizeof(link));
		}
		name = rest;
		if (n <= 0)
			continue;
		if (++links > LINKS_MAX || (only_roots && !is_in_roots_dirs(done)) ||
		    (size_t)n + 1 + strlen(rest) >= PATH_MAX)
			return false;
		(void)snprintf(link + n, sizeof(link) - (size_t)n, "/%s", rest);
		(void)snprintf(todo, sizeof(todo), "%s", link); /* same size */
		done[link[0] == '/' ? 0 : end] = '\0';
		name                           = todo;
	}
	return true;
}

static char *
resolve(const char *path, bool only_roots, char ret[PATH_MAX])
{
	bool has_start = path[0] == '/' || getcwd(ret, PATH_MAX) != NULL;

	if (path[0] == '/' || (has_start && str_eq(ret, "/")))
		ret[0] = '\0';
	if (!has_start || !walk(path, only_roots, ret))
		(void)snprintf(ret, PATH_MAX, "%s", path); /* using it gives the error */
	else if (ret[0] == '\0')
		(void)snprintf(ret, PATH_MAX, "/");
	return ret;
}

char *
stor_path_resolve(const char *path, char ret[PATH_MAX])
{
	return resolve(path, false, ret);
}

char *
stor_path_resolve_trusted(const char *path, char ret[PATH_MAX])
{
	return resolve(path, true, ret);
}

static bool
starts_with_dir(const char *path, const char *dir)
{
	size_t len = strlen(dir);

	while (len > 0 && dir[len - 1] == '/')
		len--;
	return len > 0 && strncmp(path, dir, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

bool
stor_path_is_within(const char *path, const char *dir)
{
	char real_path[PATH_MAX], real_dir[PATH_MAX];

	return starts_with_dir(path, dir) || starts_with_dir(stor_path_resolve(path, real_path),
							     stor_path_resolve(dir, real_dir));
}

bool
stor_path_is_same(const char *a, const char *b)
{
	char        real_a[PATH_MAX], real_b[PATH_MAX];
	struct stat x, y;

	if (stat(a, &x) == 0 && stat(b, &y) == 0)
		return S_ISBLK(x.st_mode) && S_ISBLK(y.st_mode)
			   ? x.st_rdev == y.st_rdev
			   : x.st_dev == y.st_dev && x.st_ino == y.st_ino;
	return str_eq(stor_path_resolve(a, real_a), stor_path_resolve(b, real_b));
}
