/* The reserve is one preallocated file without contents. Its size is its only state. */
#include "common/reserve.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/str.h"

int
reserve_free_space(const char *dir, uint64_t *ret_bytes)
{
	struct statvfs v;

	if (statvfs(dir, &v) != 0)
		return -errno;
	*ret_bytes = (uint64_t)v.f_bavail * v.f_frsize;
	return 0;
}

bool
reserve_can_allocate(const char *dir, uint64_t bytes)
{
	_cleanup_(closep) int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

	return fd >= 0 && fallocate(fd, 0, 0, (off_t)bytes) == 0;
}

static int
open_reserve(const char *dir, int flags)
{
	_cleanup_(freep) char *path = str_format("%s/daos_sys/reserve", dir);

	return path != NULL ? open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | flags, 0660) : -1;
}

void
reserve_fill(const char *dir)
{
	_cleanup_(closep) int fd    = open_reserve(dir, O_CREAT);
	uint64_t              spare = 0, size;
	struct stat           st;

	if (fd < 0 || fstat(fd, &st) != 0 || reserve_free_space(dir, &spare) < 0 ||
	    spare <= RESERVE_START_BYTES)
		return;
	size = MIN((spare - RESERVE_START_BYTES + (uint64_t)st.st_size) / 2, RESERVE_BYTES);
	if (size > (uint64_t)st.st_size)
		(void)posix_fallocate(fd, 0, (off_t)size); /* the next call tries again */
}

uint64_t
reserve_release(const char *dir, uint64_t wanted_bytes)
{
	_cleanup_(closep) int fd    = open_reserve(dir, 0);
	uint64_t              spare = 0, bytes;
	struct stat           st;

	if (fd < 0 || fstat(fd, &st) != 0 || reserve_free_space(dir, &spare) < 0 ||
	    spare >= wanted_bytes || reserve_can_allocate(dir, wanted_bytes))
		return 0;
	bytes = MIN(wanted_bytes - spare, (uint64_t)st.st_size);
	/* A journalling file system frees the blocks when it commits. */
	return ftruncate(fd, st.st_size - (off_t)bytes) == 0 && fsync(fd) == 0 ? bytes : 0;
}

char *
reserve_mount_point(const char *dir)
{
	char       *path = realpath(dir, NULL), *slash;
	struct stat own, above;

	if (path == NULL || stat(path, &own) != 0)
		return path;
	while ((slash = strrchr(path, '/')) != NULL) {
		*slash = '\0';
		if (stat(slash == path ? "/" : path, &above) != 0 || above.st_dev != own.st_dev) {
			*slash = '/';
			return path;
		}
	}
	free(path);
	return strdup("/");
}
