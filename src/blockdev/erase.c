/*
 * Erases a claimed device, so that no software recognizes what was on it. This is not a secure
 * erase.
 */
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <time.h>

#include "blockdev/blockdev.h"

/* A discard cannot be interrupted, so the time limit is checked between steps. */
#define DISCARD_STEP_BYTES (16 * GIB)

static time_t
now_s(void)
{
	struct timespec t = {0};

	(void)clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec;
}

void
blk_discard(int fd, unsigned limit_s)
{
	time_t   end  = now_s() + limit_s;
	uint64_t size = 0;

	if (ioctl(fd, BLKGETSIZE64, &size) != 0)
		return;
	for (uint64_t at = 0; at < size && now_s() < end; at += DISCARD_STEP_BYTES) {
		uint64_t range[2] = {at, MIN(size - at, DISCARD_STEP_BYTES)};

		if (ioctl(fd, BLKDISCARD, range) != 0)
			return;
	}
}

static int
zero_range(int fd, uint64_t at, uint64_t end)
{
	static const char zeros[16 * KIB];

	while (at < end) {
		ssize_t n = pwrite(fd, zeros, MIN(end - at, sizeof(zeros)), (off_t)at);

		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return n < 0 ? -errno : -EIO;
		at += (uint64_t)n;
	}
	return 0;
}

int
blk_zero_ends(int fd)
{
	uint64_t size = 0, len;
	int      r;

	if (ioctl(fd, BLKGETSIZE64, &size) != 0)
		return -errno;
	if (size == 0)
		return -ENOMEDIUM;
	len = MIN(size, BLK_ZERO_BYTES);
	r   = zero_range(fd, 0, len);
	if (r == 0)
		r = zero_range(fd, size - len, size);
	if (r == 0 && fsync(fd) != 0)
		r = -errno;
	if (r == 0)
		(void)ioctl(fd, BLKRRPART, NULL); /* fails on devices that cannot have partitions */
	return r;
}
