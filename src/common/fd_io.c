/* The flags of a descriptor are shared with other processes, so nothing here changes them. */
#include "common/fd_io.h"

#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <sys/stat.h>

#define SYSFS_BYTES_MAX (64 * KIB) /* files of sysfs claim a page, whatever they hold */

static atomic_bool was_closed[STDERR_FILENO + 1];

void
fd_open_standard(void)
{
	for (int fd = 0; fd <= STDERR_FILENO; fd++) {
		/* open() takes the lowest free number. Children must inherit it. */
		int null = fcntl(fd, F_GETFD) < 0 ? open("/dev/null", O_RDWR) : -1;

		if (null > STDERR_FILENO)
			closep(&null); /* another thread was faster */
		else if (null >= 0)
			was_closed[null] = true;
	}
}

bool
fd_was_closed(int fd)
{
	return fd >= 0 && fd <= STDERR_FILENO && was_closed[fd];
}

/* After a failed read or write: 0 if it should be repeated. */
static int
await_retry(int fd, short event)
{
	if (errno == EAGAIN && poll(&(struct pollfd){.fd = fd, .events = event}, 1, -1) >= 0)
		return 0;
	return errno == EINTR ? 0 : -errno;
}

/* A strbuf alone would double its capacity past the limit. */
static int
reserve(struct strbuf *b, size_t extra, size_t max_bytes)
{
	size_t needed = b->len + extra + 1, cap = MAX(needed, MIN(2 * b->cap, max_bytes));
	char  *grown;

	if (needed <= b->cap)
		return 0;
	grown = realloc(b->s, cap);
	if (grown == NULL)
		return -ENOMEM;
	b->s   = grown;
	b->cap = cap;
	return 0;
}

static bool
is_too_large(int fd, size_t max_bytes)
{
	struct stat st;

	return fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	       (uint64_t)st.st_size > MAX(max_bytes, SYSFS_BYTES_MAX) &&
	       st.st_size - lseek(fd, 0, SEEK_CUR) > (off_t)max_bytes;
}

int
fd_read_all(int fd, size_t max_bytes, struct strbuf *b)
{
	char    chunk[16384];
	ssize_t n;
	int     r = is_too_large(fd, max_bytes) ? -EFBIG : 0;

	while (r == 0 && (n = read(fd, chunk, sizeof(chunk))) != 0) {
		if (n < 0) {
			r = await_retry(fd, POLLIN);
			continue;
		}
		r = b->len + (size_t)n > max_bytes ? -EFBIG : reserve(b, (size_t)n, max_bytes);
		if (r == 0)
			strbuf_add_len(b, chunk, (size_t)n);
	}
	return r < 0 ? r : strbuf_error(b);
}

int
fd_write_all(int fd, const void *data, size_t len)
{
	int r = 0;

	for (size_t done = 0; r == 0 && done < len;) {
		ssize_t n = write(fd, (const char *)data + done, len - done);

		if (n < 0)
			r = await_retry(fd, POLLOUT);
		else
			done += (size_t)n;
	}
	return r;
}
