/*
 * Reading and replacing whole files, directory trees.
 */
#include "common/fs.h"

#include <dirent.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fd_io.h"
#include "common/file_replace.h"
#include "common/str.h"

#define FIFO_WAIT_MS	2000

/*
 * Refuses a FIFO that nobody writes to, then makes reads block.
 * Telling a silent writer from none takes a read, whose byte goes to b.
 */
static int
prepare_read(int fd, struct strbuf *b)
{
	struct pollfd input = {.fd = fd, .events = POLLIN};
	struct stat   st;

	if (fstat(fd, &st) != 0)
		return -errno;
	if (S_ISFIFO(st.st_mode) && poll(&input, 1, FIFO_WAIT_MS) <= 0) {
		char	first;
		ssize_t n = read(fd, &first, 1);

		if (n == 0)
			return -ENODATA;
		if (n > 0)
			strbuf_add_char(b, first);
	}
	return fcntl(fd, F_SETFL, 0) == 0 ? 0 : -errno;
}

int
fs_read_file(const char *path, size_t max_bytes, char **ret, size_t *ret_len)
{
	_cleanup_(closep) int		     fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	_cleanup_(strbuf_fini) struct strbuf b	= STRBUF_INIT;
	int				     r  = fd < 0 ? -errno : prepare_read(fd, &b);

	if (r == 0)
		r = fd_read_all(fd, max_bytes, &b);
	if (r < 0)
		return r;
	if (ret_len != NULL)
		*ret_len = b.len;
	*ret = strbuf_take(&b);
	return *ret ? 0 : -ENOMEM;
}

/* Length of a path without its last component; len when that is ".." or there is none. */
static size_t
parent_len(const char *path, size_t len)
{
	size_t start = len;

	while (start > 0 && path[start - 1] != '/')
		start--;
	if (start == len || (len - start == 2 && strncmp(path + start, "..", 2) == 0))
		return len;
	return start > 1 ? start - 1 : start;
}

char *
fs_join(const char *dir, const char *name)
{
	_cleanup_(freep) char *path = *dir != '\0' ? str_format("%s/%s", dir, name) : strdup(name);
	char                  *rest = path, *part, *out;
	bool                   root;
	size_t                 n = 0, before;

	out = path != NULL ? malloc(strlen(path) + 2) : NULL;
	if (out == NULL)
		return NULL;
	root = *path == '/';
	if (root)
		out[n++] = '/';
	while ((part = strsep(&rest, "/")) != NULL) {
		if (*part == '\0' || str_eq(part, "."))
			continue;
		if (str_eq(part, "..")) {
			before = n;
			n      = parent_len(out, n);
			if (n != before || (root && n == 1))
				continue;
		}
		if (n > (size_t)root)
			out[n++] = '/';
		memcpy(out + n, part, strlen(part));
		n += strlen(part);
	}
	if (n == 0)
		out[n++] = '.';
	out[n] = '\0';
	return out;
}

int
fs_fsync_dir(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 && errno == EACCES) { /* the caller may write to it, but not read it */
		fd = open(path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
		if (fd < 0)
			return -EACCES;
		return syncfs(fd) == 0 ? 0 : -errno;
	}
	if (fd < 0)
		return -errno;
	return fsync(fd) == 0 ? 0 : -errno;
}

int
fs_write_atomic(const char *path, const void *data, size_t len, mode_t mode)
{
	return file_replace(AT_FDCWD, path, data, len, &(struct file_replace_opts){.mode = mode});
}

/* A file in a new directory survives a power cut only if the directory's name does. */
static int
mkdir_durably(const char *path, mode_t mode)
{
	char parent[PATH_MAX + sizeof("/..")];
	int  r;

	if (mkdir(path, mode) != 0)
		return errno == EEXIST ? 0 : -errno;
	(void)snprintf(parent, sizeof(parent), "%s/..", path);
	r = fs_fsync_dir(parent);
	return r == -EINVAL || r == -EACCES ? 0 : r; /* not every directory can be flushed */
}

int
fs_mkdir_all(const char *path, mode_t mode)
{
	_cleanup_(freep) char *copy = strdup(path);

	if (copy == NULL)
		return -ENOMEM;
	for (char *p = copy + 1;; p++) {
		char saved = *p;
		int  r;

		if (saved != '/' && saved != '\0')
			continue;
		*p = '\0';
		r  = mkdir_durably(copy, mode);
		if (r < 0)
			return r;
		if (!fs_is_dir(copy))
			return -ENOTDIR;
		*p = saved;
		if (saved == '\0')
			return 0;
	}
}

char *
fs_beside_us(const char *name)
{
	char    self[PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	char   *slash;

	if (n < 0)
		return NULL;
	self[n] = '\0';
	slash   = strrchr(self, '/');
	return slash ? str_format("%.*s/%s", (int)(slash - self), self, name) : NULL;
}

static char *
on_path(const char *name)
{
	_cleanup_(freep) char *path = strdup(getenv("PATH") ? getenv("PATH") : "");
	char                  *save = NULL;

	for (char *dir = path ? strtok_r(path, ":", &save) : NULL; dir != NULL;
	     dir       = strtok_r(NULL, ":", &save)) {
		char *full = str_format("%s/%s", dir, name);

		if (full != NULL && access(full, X_OK) == 0)
			return full;
		free(full);
	}
	return NULL;
}

char *
fs_find_program(const char *name)
{
	char *path = fs_beside_us(name);

	if (path != NULL && access(path, X_OK) == 0)
		return path;
	free(path);
	return on_path(name);
}

bool
fs_exists(const char *path)
{
	struct stat st;

	return lstat(path, &st) == 0;
}

bool
fs_is_dir(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && S_ISDIR(st.st_mode);
}

int
fs_check_failed(const char *dir)
{
	/* Mount flags are not enough: a file system that has shut down may still show as writable. */
	_cleanup_(closep) int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

	return fd < 0 && (errno == EROFS || errno == EIO) ? -errno : 0;
}
