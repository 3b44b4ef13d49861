/*
 * Gives a complete archive its name. It replaces only an earlier archive of the same user, which
 * is recognized by its last gzip member: an empty one with a comment, which readers skip.
 */
#include "support/archive_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/fd_io.h"
#include "common/log.h"
#include "common/safe_path.h"

#define ASIDE_MAX 1000

/* RFC 1952: header with FCOMMENT, the comment, an empty block, CRC and length. */
static const char mark[] = "\x1f\x8b\x08\x10\0\0\0\0\0\x03"
			   "DAOS support archive\0"
			   "\x03\0"
			   "\0\0\0\0\0\0\0\0";
#define MARK_BYTES (sizeof(mark) - 1)

static bool
is_own_archive(int dir, const char *name, const struct stat *st)
{
	_cleanup_(closep) int fd = -EBADF;
	char                  end[MARK_BYTES];

	if (!S_ISREG(st->st_mode) || st->st_uid != geteuid() || st->st_size < (off_t)sizeof(end))
		return false;
	fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	return fd >= 0 &&
	       pread(fd, end, sizeof(end), st->st_size - (off_t)sizeof(end)) ==
		   (ssize_t)sizeof(end) &&
	       memcmp(end, mark, sizeof(end)) == 0;
}

static int
set_aside(int dir, const char *name, const char *path)
{
	char        other[NAME_MAX + 16];
	struct stat st;

	for (unsigned i = 1; i <= ASIDE_MAX; i++) {
		(void)snprintf(other, sizeof(other), "%s.%u", name, i);
		if (fstatat(dir, other, &st, AT_SYMLINK_NOFOLLOW) == 0)
			continue;
		if (errno != ENOENT || renameat(dir, name, dir, other) != 0)
			return -errno;
		log_notice("the existing %s is kept as %s.%u", path, path, i);
		return 0;
	}
	return -EEXIST;
}

static int
install(int dir, const char *temporary, const char *name, const char *path)
{
	struct stat st;
	int         r = 0;

	if (fstatat(dir, name, &st, AT_SYMLINK_NOFOLLOW) == 0 && !S_ISDIR(st.st_mode) &&
	    !is_own_archive(dir, name, &st))
		r = set_aside(dir, name, path);
	return r == 0 && renameat(AT_FDCWD, temporary, dir, name) != 0 ? -errno : r;
}

int
sup_archive_file_write(const char *path, sup_archive_fill_fn fill, void *arg, struct fault *f)
{
	const char           *name;
	_cleanup_(closep) int dir = path_resolve_parent(path, PATH_OWN_LINKS, &name);
	_cleanup_(closep) int fd  = -EBADF;
	char                  dir_path[PATH_OF_FD_MAX], temporary[PATH_MAX];
	int                   r;

	if (dir < 0)
		return fault_plain(f, dir, "cannot create %s: %s", path, path_strerror(dir));
	(void)snprintf(temporary, sizeof(temporary), "%s/.daos-XXXXXX", path_of_fd(dir, dir_path));
	fd = mkostemp(temporary, O_CLOEXEC);
	if (fd < 0)
		return fault_plain(f, -errno, "cannot create %s: %s", path, strerror(errno));
	r = fill(fd, arg, f);
	if (r == 0) {
		r = fd_write_all(fd, mark, MARK_BYTES) ?: install(dir, temporary, name, path);
		if (r < 0)
			(void)fault_plain(f, r, "cannot create %s: %s", path, strerror(-r));
	}
	if (r < 0)
		(void)unlink(temporary); /* r is the error that matters */
	return r;
}
