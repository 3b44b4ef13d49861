/*
 * Linux opens /dev/stdin and /dev/fd/N anew. That loses the offset, checks the permissions of
 * another user's pipe, and fails for a socket, so such paths are mapped to their descriptors.
 */
#include "common/user_file.h"

#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fd_io.h"
#include "common/fs.h"
#include "common/marks.h"

int
user_file_descriptor(const char *path, int dash_fd)
{
	static const char *const standard[] = {"/dev/stdin", "/dev/stdout", "/dev/stderr"};
	static const char *const dirs[]     = {"/dev/fd/", "/proc/self/fd/"};
	uint32_t                 fd;

	if (str_eq(path, "-"))
		return dash_fd;
	for (size_t i = 0; i < ARRAY_SIZE(standard); i++)
		if (str_eq(path, standard[i]))
			return (int)i;
	for (size_t i = 0; i < ARRAY_SIZE(dirs); i++)
		if (str_starts(path, dirs[i]) && str_to_u32(path + strlen(dirs[i]), 10, &fd) == 0 &&
		    fd <= INT_MAX)
			return (int)fd;
	return -EBADF;
}

bool
user_file_is_stdin(const char *path)
{
	return user_file_descriptor(path, STDIN_FILENO) == STDIN_FILENO;
}

bool
user_file_is_stdout(const char *path)
{
	return user_file_descriptor(path, STDOUT_FILENO) == STDOUT_FILENO;
}

/* The program's own descriptors are close-on-exec. */
static bool
is_inherited(int fd)
{
	return !fd_was_closed(fd) && fcntl(fd, F_GETFD) == 0;
}

int
user_file_read(const char *path, size_t max_bytes, char **ret, size_t *ret_len)
{
	_cleanup_(strbuf_fini) struct strbuf b  = STRBUF_INIT;
	int                                  fd = user_file_descriptor(path, STDIN_FILENO), r;
	struct stat                          st;

	/* A regular file behind /dev/fd/N is read from its start, as by cat. */
	if (fd < 0 || (fd != STDIN_FILENO &&
		       (!is_inherited(fd) || fstat(fd, &st) != 0 || S_ISREG(st.st_mode))))
		return fs_read_file(path, max_bytes, ret, ret_len);
	r = fd_read_all(fd, max_bytes, &b);
	if (r < 0)
		return r;
	if (ret_len != NULL)
		*ret_len = b.len;
	*ret = strbuf_take(&b);
	return *ret != NULL ? 0 : -ENOMEM;
}

int
user_file_write(const char *path, const void *data, size_t len, bool keep_existing)
{
	int fd = user_file_descriptor(path, STDOUT_FILENO), r;

	if (fd >= 0) {
		(void)fflush(stdout); /* keeps the order; the stream remembers an error */
		return is_inherited(fd) ? fd_write_all(fd, data, len) : -EBADF;
	}
	fd = open(path,
		  O_WRONLY | O_CREAT | O_NOCTTY | O_CLOEXEC | (keep_existing ? O_EXCL : O_TRUNC),
		  0666);
	if (fd < 0)
		return -errno;
	r = fd_write_all(fd, data, len);
	return close(fd) != 0 && r == 0 ? -errno : r;
}

const char *
user_file_strerror(int err)
{
	return err == -ENODATA ? "no program writes to this FIFO; " MARK_FIX
				 "start its writer first"
			       : strerror(-err);
}

char *
user_file_absolute(const char *path)
{
	char cwd[PATH_MAX];

	if (path[0] == '/')
		return strdup(path);
	return getcwd(cwd, sizeof(cwd)) != NULL ? fs_join(cwd, path) : NULL;
}

int
user_file_check_writable(const char *path)
{
	_cleanup_(freep) char *copy = NULL;

	if (user_file_descriptor(path, STDOUT_FILENO) >= 0)
		return 0;
	if (fs_is_dir(path) || str_ends(path, "/"))
		return -EISDIR;
	if (eaccess(path, W_OK) == 0)
		return 0;
	if (errno != ENOENT)
		return -errno;
	copy = strdup(path);
	if (copy == NULL)
		return -ENOMEM;
	return eaccess(dirname(copy), W_OK | X_OK) == 0 ? 0 : -errno;
}
