/* The content goes to a temporary file, which is synced and then renamed. */
#include "common/private_file.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/str.h"

static int
write_and_sync(int fd, const char *data, size_t len)
{
	while (len > 0) {
		ssize_t n = write(fd, data, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		data += n;
		len -= (size_t)n;
	}
	return fsync(fd) == 0 ? 0 : -errno;
}

static int
replace(const char *path, const void *data, size_t len)
{
	_cleanup_(freep) char *temporary = str_format("%s.tmp-XXXXXX", path);
	_cleanup_(closep) int  fd        = -EBADF;
	int                    r;

	if (temporary == NULL)
		return -ENOMEM;
	fd = mkostemp(temporary, O_CLOEXEC);
	if (fd < 0)
		return -errno;
	r = write_and_sync(fd, data, len);
	if (r == 0 && rename(temporary, path) != 0)
		r = -errno;
	if (r < 0) {
		(void)unlink(temporary); /* the first error is the one to report */
		return r;
	}
	return fs_fsync_dir(dirname(temporary));
}

int
private_file_write(const char *path, const void *data, size_t len, struct fault *f)
{
	struct stat st;
	int         r;

	if (lstat(path, &st) == 0 && !S_ISREG(st.st_mode))
		return fault_plain(f, -EINVAL, "cannot write %s: it is not a regular file", path);
	r = replace(path, data, len);
	return r < 0 ? fault_plain(f, r, "cannot write %s: %s", path, strerror(-r)) : 0;
}
