/*
 * Path resolution with openat(O_PATH | O_NOFOLLOW), which needs no newer kernel than the rest of the
 * product and, unlike openat2(), can decide by the owner of each link.
 */
#include "common/safe_path.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/str.h"

#define LINKS_MAX 40 /* as in the kernel */

/* Replaces `path` by the target of the link followed by `rest`, which may point into `path`. */
static int
expand_link(int link_fd, const char *rest, char path[PATH_MAX])
{
	char    target[PATH_MAX];
	ssize_t len = readlinkat(link_fd, "", target, sizeof(target));

	if (len < 0)
		return -errno;
	if ((size_t)len + 1 + strlen(rest) >= PATH_MAX)
		return -ENAMETOOLONG;
	memmove(path + len + 1, rest, strlen(rest) + 1);
	memcpy(path, target, (size_t)len);
	path[len] = '/';
	return 0;
}

/* Takes the next component off *rest. The root directory is the component "/". */
static const char *
next_component(char **rest)
{
	const char *name = **rest == '/' ? "/" : *rest;

	*rest += strcspn(*rest, "/");
	while (**rest == '/')
		*(*rest)++ = '\0';
	return name;
}

int
path_resolve(const char *path, enum path_links links)
{
	_cleanup_(closep) int at = AT_FDCWD;
	char                  copy[PATH_MAX];
	char                 *rest     = copy;
	unsigned              followed = 0;

	if (str_empty(path))
		return -ENOENT;
	if (snprintf(copy, sizeof(copy), "%s", path) >= PATH_MAX)
		return -ENAMETOOLONG;
	while (*rest != '\0') {
		_cleanup_(closep) int fd =
		    openat(at, next_component(&rest), O_PATH | O_NOFOLLOW | O_CLOEXEC);
		struct stat st;
		int         r;

		if (fd < 0 || fstat(fd, &st) != 0)
			return -errno;
		if (!S_ISLNK(st.st_mode)) {
			closep(&at);
			at = TAKE_FD(fd);
			continue;
		}
		if (links == PATH_NO_LINKS || (st.st_uid != 0 && st.st_uid != geteuid()) ||
		    ++followed > LINKS_MAX)
			return -ELOOP;
		r = expand_link(fd, rest, copy);
		if (r < 0)
			return r;
		rest = copy;
	}
	return TAKE_FD(at);
}

int
path_resolve_parent(const char *path, enum path_links links, const char **ret_name)
{
	const char *slash = strrchr(path, '/');
	char        parent[PATH_MAX];

	*ret_name = slash != NULL ? slash + 1 : path;
	if (snprintf(parent, sizeof(parent), "%.*s.", (int)(*ret_name - path), path) >= PATH_MAX)
		return -ENAMETOOLONG;
	return path_resolve(parent, links);
}

int
path_open_regular(const char *path, enum path_links links)
{
	_cleanup_(closep) int found = path_resolve(path, links);
	char                  name[PATH_OF_FD_MAX];
	struct stat           st;
	int                   fd;

	if (found < 0)
		return found;
	if (fstat(found, &st) != 0)
		return -errno;
	if (!S_ISREG(st.st_mode))
		return -EINVAL;
	fd = open(path_of_fd(found, name), O_RDONLY | O_CLOEXEC);
	return fd < 0 ? -errno : fd;
}

const char *
path_strerror(int err)
{
	if (err == -ELOOP)
		return "the path contains a symbolic link, which is not followed";
	return err == -EINVAL ? "it is not a regular file" : strerror(-err);
}

char *
path_of_fd(int fd, char buf[PATH_OF_FD_MAX])
{
	(void)snprintf(buf, PATH_OF_FD_MAX, "/proc/self/fd/%d", fd); /* fits */
	return buf;
}

bool
path_is_within(const char *path, const char *dir)
{
	size_t len = str_eq(dir, "/") ? 0 : strlen(dir);

	return strncmp(path, dir, len) == 0 && (path[len] == '\0' || path[len] == '/');
}
