/*
 * Slots with a buffer each; a write takes a free one, waiting for the oldest when there is none.
 */
#include "store/bulk.h"

#include <assert.h>
#include <fcntl.h>
#include <liburing.h>
#include <string.h>

#define SLOTS 16

struct slot {
	bool               busy, writes;
	uint8_t           *own; /* BULK_MAX, made when first needed */
	uint8_t           *buf;
	size_t             len, done;
	uint64_t           offset;
	struct bulk_reads *reads; /* of a read */
};

struct bulk {
	int             fd;
	int             first_fd; /* of the relocated first block; negative: none */
	bool            has_ring, dirty;
	struct io_uring ring;
	unsigned        in_flight;
	int             write_error;
	struct slot     slots[SLOTS];
};

bool
bulk_is_zero(const uint8_t *data, size_t len)
{
	return len == 0 || (data[0] == 0 && memcmp(data, data + 1, len - 1) == 0);
}

int
bulk_open(const char *path, const char *first_block, struct bulk **ret)
{
	struct bulk *b = calloc(1, sizeof(*b));

	if (b == NULL)
		return -ENOMEM;
	b->fd = open(path, O_RDWR | O_CLOEXEC | O_DIRECT);
	if (b->fd < 0 && errno == EINVAL)
		b->fd = open(path, O_RDWR | O_CLOEXEC);
	b->first_fd = -EBADF;
	if (b->fd >= 0 && first_block != NULL)
		b->first_fd = open(first_block, O_RDWR | O_CLOEXEC | O_DSYNC);
	if (b->fd < 0 || (first_block != NULL && b->first_fd < 0)) {
		int r = -errno;

		closep(&b->fd);
		free(b);
		return r;
	}
	b->has_ring = io_uring_queue_init(SLOTS, &b->ring, 0) == 0;
	*ret        = b;
	return 0;
}

struct bulk *
bulk_close(struct bulk *b)
{
	if (b == NULL)
		return NULL;
	(void)bulk_wait(b); /* who cared has waited */
	if (b->has_ring)
		io_uring_queue_exit(&b->ring);
	for (unsigned i = 0; i < SLOTS; i++)
		free(b->slots[i].own);
	closep(&b->first_fd);
	closep(&b->fd);
	free(b);
	return NULL;
}

static void
finish(struct bulk *b, struct slot *s, int err)
{
	if (err < 0 && s->writes && b->write_error == 0)
		b->write_error = err;
	if (!s->writes) {
		s->reads->left--;
		if (err < 0)
			s->reads->err = err;
	}
	s->busy = false;
	b->in_flight--;
}

/* Hands the rest of a slot's work to the kernel. */
static void
submit(struct bulk *b, struct slot *s)
{
	struct io_uring_sqe *sqe = io_uring_get_sqe(&b->ring); /* there is one for each slot */
	unsigned             len = (unsigned)(s->len - s->done);
	int                  r;

	if (s->writes)
		io_uring_prep_write(sqe, b->fd, s->buf + s->done, len, s->offset + s->done);
	else
		io_uring_prep_read(sqe, b->fd, s->buf + s->done, len, s->offset + s->done);
	io_uring_sqe_set_data(sqe, s);
	do
		r = io_uring_submit(&b->ring);
	while (r == -EINTR || r == -EAGAIN || r == -EBUSY);
	assert(r == 1);
}

/* Notes that res bytes are done, or the error; goes on with the rest. */
static bool
advance(struct bulk *b, struct slot *s, ssize_t res)
{
	if (res == -EINTR || res == -EAGAIN)
		res = 0;
	else if (res <= 0) { /* nothing at all: the device ends here */
		finish(b, s, res < 0 ? (int)res : -EIO);
		return true;
	}
	s->done += (size_t)res;
	if (s->done < s->len)
		return false;
	finish(b, s, 0);
	return true;
}

/* Waits until one more slot's kernel call has ended. */
static void
reap(struct bulk *b)
{
	struct io_uring_cqe *cqe;
	struct slot         *s;
	int                  res;

	if (io_uring_wait_cqe(&b->ring, &cqe) != 0)
		return; /* interrupted: the caller comes again */
	s   = io_uring_cqe_get_data(cqe);
	res = cqe->res;
	io_uring_cqe_seen(&b->ring, cqe);
	if (!advance(b, s, res))
		submit(b, s);
}

static void
run_now(struct bulk *b, struct slot *s)
{
	ssize_t n;

	do {
		size_t len = s->len - s->done;
		off_t  at  = (off_t)(s->offset + s->done);

		n = s->writes ? pwrite(b->fd, s->buf + s->done, len, at)
			      : pread(b->fd, s->buf + s->done, len, at);
	} while (!advance(b, s, n < 0 ? -errno : n));
}

static struct slot *
take_slot(struct bulk *b)
{
	for (;;) {
		for (unsigned i = 0; i < SLOTS; i++)
			if (!b->slots[i].busy)
				return &b->slots[i];
		reap(b);
	}
}

/* Transfers the relocated block at once. Returns whether that ends the slot's work. */
static bool
transfer_first_block(struct bulk *b, struct slot *s)
{
	ssize_t n;

	do
		n = s->writes ? pwrite(b->first_fd, s->buf, BULK_BLOCK, 0)
			      : pread(b->first_fd, s->buf, BULK_BLOCK, 0);
	while (n < 0 && errno == EINTR);
	if (n == (ssize_t)BULK_BLOCK)
		return advance(b, s, n);
	finish(b, s, n < 0 ? -errno : -EIO);
	return true;
}

static void
start(struct bulk *b, struct slot *s, uint64_t offset, void *buf, size_t len)
{
	s->busy   = true;
	s->buf    = buf;
	s->len    = len + (BULK_BLOCK - len % BULK_BLOCK) % BULK_BLOCK;
	s->done   = 0;
	s->offset = offset;
	b->in_flight++;
	if (offset == 0 && b->first_fd >= 0 && transfer_first_block(b, s))
		return;
	if (b->has_ring)
		submit(b, s);
	else
		run_now(b, s);
}

int
bulk_write(struct bulk *b, uint64_t offset, const void *data, size_t len)
{
	struct slot *s    = take_slot(b);
	size_t       rest = (BULK_BLOCK - len % BULK_BLOCK) % BULK_BLOCK;
	void        *buf  = (void *)data; /* only read from */

	if (len == 0 || len > BULK_MAX)
		return -EINVAL;
	if (rest != 0 || (uintptr_t)data % BULK_BLOCK != 0) {
		if (s->own == NULL && posix_memalign((void **)&s->own, BULK_BLOCK, BULK_MAX) != 0)
			return -ENOMEM;
		memcpy(s->own, data, len);
		memset(s->own + len, 0, rest);
		buf = s->own;
	}
	s->writes = true;
	b->dirty  = true;
	start(b, s, offset, buf, len);
	return 0;
}

int
bulk_read(struct bulk *b, uint64_t offset, void *buf, size_t len, struct bulk_reads *reads)
{
	struct slot *s = take_slot(b);

	if (len == 0 || len > BULK_MAX || (uintptr_t)buf % BULK_BLOCK != 0)
		return -EINVAL;
	s->writes = false;
	s->reads  = reads;
	reads->left++;
	start(b, s, offset, buf, len);
	return 0;
}

void
bulk_wait_for(struct bulk *b, const struct bulk_reads *reads)
{
	while (reads->left > 0)
		reap(b);
}

int
bulk_wait(struct bulk *b)
{
	int r;

	while (b->in_flight > 0)
		reap(b);
	r              = b->write_error;
	b->write_error = 0;
	return r;
}

int
bulk_flush(struct bulk *b)
{
	int r = bulk_wait(b);

	if (r == 0 && b->dirty && fdatasync(b->fd) != 0)
		r = -errno;
	b->dirty = r != 0;
	return r;
}
