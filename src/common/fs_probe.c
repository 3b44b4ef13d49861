/* Each step is one that a cache cannot answer on some kind of file system. */
#include "common/fs_probe.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "common/util.h"

static int
io_error(void)
{
	return errno == EIO ? -EIO : 0;
}

/* For a file system that is full or has no unnamed files, such as NFS. */
static int
flush_access_time(const char *dir)
{
	const struct timespec times[] = {{.tv_nsec = UTIME_NOW}, {.tv_nsec = UTIME_OMIT}};
	_cleanup_(closep) int fd      = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return io_error();
	(void)futimens(fd, times); /* only the owner may */
	return fsync(fd) == 0 ? fs_probe_read(dir) : io_error();
}

int
fs_probe_flush(const char *dir)
{
	_cleanup_(closep) int fd = open(dir, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);

	if (fd >= 0 && write(fd, "\n", 1) == 1 && fsync(fd) == 0)
		return 0;
	return errno == EROFS ? -EROFS : io_error() ?: flush_access_time(dir);
}

bool
fs_probe_is_read_only(const char *file)
{
	_cleanup_(closep) int fd = -EBADF;
	struct stat           st;

	if (stat(file, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	fd = open(file, O_WRONLY | O_APPEND | O_NONBLOCK | O_CLOEXEC);
	return fd < 0 && errno == EROFS;
}

int
fs_probe_read(const char *path)
{
	_cleanup_(closep) int fd = open(path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	struct statvfs        figures;
	char                  byte;

	return fd >= 0 && fstatvfs(fd, &figures) == 0 && pread(fd, &byte, 1, 0) >= 0 ? 0
										     : io_error();
}
