/* The order of the steps: create, write, sync the file, rename, sync the directory. */
#include "common/file_replace.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>

#include "common/str.h"

#define CREATE_FLAGS (O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW)
#define CREATE_MODE  0600
#define UNIQUE_CHARS 6
#define UNIQUE_TRIES 100

/* Overwrites the end of the name until it is unused. Returns a descriptor or a negative errno. */
static int
create_unique(int dir, char *name)
{
	static const char letters[] = "abcdefghijklmnopqrstuvwxyz0123456789";
	char             *end       = name + strlen(name) - UNIQUE_CHARS;
	unsigned char     bytes[UNIQUE_CHARS];

	for (int i = 0; i < UNIQUE_TRIES; i++) {
		int fd;

		if (getrandom(bytes, sizeof(bytes), 0) < 0)
			return -errno;
		for (size_t k = 0; k < sizeof(bytes); k++)
			end[k] = letters[bytes[k] % (sizeof(letters) - 1)];
		fd = openat(dir, name, CREATE_FLAGS | O_EXCL, CREATE_MODE);
		if (fd >= 0 || errno != EEXIST)
			return fd >= 0 ? fd : -errno;
	}
	return -EEXIST;
}

static int
create_staging(int dir, const char *name)
{
	int fd = openat(dir, name, CREATE_FLAGS | O_TRUNC, CREATE_MODE);

	return fd >= 0 ? fd : -errno;
}

static int
fill(int fd, const char *data, size_t len, const struct file_replace_opts *opts)
{
	int r;

	if (opts->mode != 0 && fchmod(fd, opts->mode) != 0)
		return -errno;
	while (len > 0) {
		ssize_t n = write(fd, data, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		data += n;
		len -= (size_t)n;
	}
	r = opts->prepare != NULL ? opts->prepare(fd, opts->arg) : 0;
	if (r < 0 || opts->no_sync)
		return r;
	return fsync(fd) == 0 ? 0 : -errno;
}

static int
install(int dir, const char *from, const char *to, bool keep_existing)
{
	if (!keep_existing)
		return renameat(dir, from, dir, to) == 0 ? 0 : -errno;
	if (renameat2(dir, from, dir, to, RENAME_NOREPLACE) == 0)
		return 0;
	/* NFS does not support the flag. */
	if (errno == EINVAL && linkat(dir, from, dir, to, 0) == 0 && unlinkat(dir, from, 0) == 0)
		return 0;
	return -errno;
}

/* A directory that the caller may not read cannot be synced, but the file system of `file` can. */
static int
sync_dir(int dir, const char *path, int file)
{
	_cleanup_(closep) int fd = openat(dir, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0 && errno == EACCES)
		return syncfs(file) == 0 ? 0 : -errno;
	return fd >= 0 && fsync(fd) == 0 ? 0 : -errno;
}

int
file_replace(int dir, const char *path, const void *data, size_t len,
	     const struct file_replace_opts *opts)
{
	_cleanup_(freep) char *temporary =
	    str_format("%s.%s", path, opts->shared_dir ? "tmp-XXXXXX" : "staging");
	_cleanup_(closep) int fd = -EBADF;
	int                   r;

	if (temporary == NULL)
		return -ENOMEM;
	fd = opts->shared_dir ? create_unique(dir, temporary) : create_staging(dir, temporary);
	r  = fd < 0 ? fd : fill(fd, data, len, opts);
	if (r == 0)
		r = install(dir, temporary, path, opts->keep_existing);
	if (r == 0)
		return opts->no_sync ? 0 : sync_dir(dir, dirname(temporary), fd);
	/* A staging file that cannot be opened is a leftover that would block every write. */
	if (fd >= 0 || !opts->shared_dir)
		(void)unlinkat(dir, temporary, 0); /* r is the error to report */
	return r;
}
