/* Links are followed as far as a path exists; the rest of it is compared as text. */
#include "path.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/str.h"

/* The result has no slash at its end, so the root is "". */
static void
resolve(const char *path, char ret[PATH_MAX])
{
	char   head[PATH_MAX], real[PATH_MAX] = "";
	size_t len = strnlen(path, PATH_MAX - 1);

	for (; len > 0; len--) {
		if (path[len] != '/' && path[len] != '\0')
			continue;
		(void)snprintf(head, sizeof(head), "%.*s", (int)len, path);
		if (realpath(head, real) != NULL)
			break;
	}
	if (len == 0 || str_eq(real, "/"))
		real[0] = '\0';
	if (snprintf(ret, PATH_MAX, "%s%s", real, path + len) >= PATH_MAX)
		return; /* it cannot be opened either */
	for (len = strlen(ret); len > 0 && ret[len - 1] == '/'; len--)
		ret[len - 1] = '\0';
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

	resolve(path, real_path);
	resolve(dir, real_dir);
	return starts_with_dir(path, dir) || starts_with_dir(real_path, real_dir);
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
	resolve(a, real_a);
	resolve(b, real_b);
	return str_eq(real_a, real_b);
}
