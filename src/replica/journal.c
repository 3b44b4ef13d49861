#include "replica/journal.h"

#include <endian.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/crc.h"
#include "common/dir.h"
#include "common/fs.h"
#include "common/str.h"

#define FORMAT       1
#define FILE_NAME    "journal"
#define FILE_MODE    0660
#define DIR_MODE     0770
#define MAX_BYTES    (256 * MIB)
#define GROWTH_BYTES (32 * KIB) /* zeros written ahead: writing into them changes no metadata */
#define RESERVE      (512 * KIB) /* allocated behind the records; renewed when half is used */
#define SECTOR       512        /* reaches the storage whole or not at all */

/* Before each record. Its size divides a sector, and records are padded to a multiple of it. */
struct head {
	uint32_t crc; /* of the rest of it */
	uint32_t len;
	uint32_t data_crc;
	uint8_t  kind, type;
	uint16_t batch;
	uint64_t index, term;
};

#define ALIGN sizeof(struct head)

static size_t
padded(size_t len)
{
	return sizeof(struct head) + (len + ALIGN - 1) / ALIGN * ALIGN;
}

static uint32_t
head_crc(const struct head *h)
{
	return crc32c(0, (const uint8_t *)h + sizeof(h->crc), sizeof(*h) - sizeof(h->crc));
}

int
jrn_add(struct jrn_bytes *b, const struct jrn_record *r)
{
	struct head h    = {.len      = htole32((uint32_t)r->len),
			    .data_crc = htole32(crc32c(0, r->data, r->len)),
			    .kind     = (uint8_t)r->kind,
			    .type     = r->type,
			    .batch    = htole16(r->batch),
			    .index    = htole64(r->index),
			    .term     = htole64(r->term)};
	size_t      size = padded(r->len);

	if (r->len > MAX_BYTES || vec_reserve(b, b->n + size) < 0)
		return -ENOMEM;
	h.crc = htole32(head_crc(&h));
	memset(b->v + b->n, 0, size);
	memcpy(b->v + b->n, &h, sizeof(h));
	if (r->len > 0)
		memcpy(b->v + b->n + sizeof(h), r->data, r->len);
	b->n += size;
	return 0;
}

/* ---- reading ---- */

static bool
is_zero(const uint8_t *p, size_t len)
{
	return len == 0 || (p[0] == 0 && memcmp(p, p + 1, len - 1) == 0);
}

enum verdict { OK, END, TORN, DAMAGED };

/* A sector of what a head announces that has only zeros, or is not in the file: it was never written. */
static bool
misses_a_sector(const uint8_t *buf, size_t len, size_t off, size_t size)
{
	for (size_t at = off, next; at < off + size; at = next) {
		next = (at / SECTOR + 1) * SECTOR;
		if (MIN(next, off + size) > len || is_zero(buf + at, MIN(next, off + size) - at))
			return true;
	}
	return false;
}

static enum verdict
read_record(const uint8_t *buf, size_t len, size_t off, struct jrn_record *ret)
{
	struct head h;
	size_t      size;

	if (off + sizeof(h) > len || is_zero(buf + off, sizeof(h)))
		return END;
	memcpy(&h, buf + off, sizeof(h));
	if (le32toh(h.crc) != head_crc(&h))
		return DAMAGED;
	size = padded(le32toh(h.len));
	*ret = (struct jrn_record){.kind  = h.kind,
				   .type  = h.type,
				   .batch = le16toh(h.batch),
				   .index = le64toh(h.index),
				   .term  = le64toh(h.term),
				   .data  = buf + off + sizeof(h),
				   .len   = le32toh(h.len)};
	if (off + size <= len && crc32c(0, ret->data, ret->len) == le32toh(h.data_crc))
		return OK;
	return misses_a_sector(buf, len, off, size) ? TORN : DAMAGED;
}

/*
 * What follows the place where the records end. Nothing but zeros: the end. Parts of the same write, or of the one after
 * the last whole one: that one was cut off. Records of later writes: those had been acknowledged, so the gap is damage.
 */
static enum verdict
judge_end(const uint8_t *buf, size_t len, size_t off, uint16_t last_batch)
{
	struct jrn_record r;
	enum verdict      v = END;

	for (off = off / ALIGN * ALIGN; off + sizeof(struct head) <= len; off += ALIGN) {
		struct head h;

		if (is_zero(buf + off, sizeof(h)))
			continue;
		v = TORN;
		memcpy(&h, buf + off, sizeof(h));
		if (le32toh(h.crc) == head_crc(&h) && read_record(buf, len, off, &r) == OK &&
		    (uint16_t)(r.batch - last_batch) > 1)
			return DAMAGED;
	}
	return v;
}

static int
take_entry(struct jrn_content *c, const struct jrn_record *r)
{
	uint64_t next = c->first + c->entries.n;

	if (c->entries.n == 0) {
		if (r->index == 0 || r->index > c->snapshot.index + 1)
			return -EPROTO;
		c->first = next = r->index;
	}
	if (r->index < c->first || r->index > next)
		return -EPROTO;
	c->entries.n = r->index - c->first;
	return vec_push(&c->entries, *r);
}

static int
take(struct jrn_content *c, const struct jrn_record *r, size_t off)
{
	if ((off == 0) != (r->kind == JRN_BEGIN))
		return -EPROTO;
	switch (r->kind) {
	case JRN_BEGIN:
		return r->index == FORMAT ? 0 : -ENOTSUP;
	case JRN_VOTE:
		c->term = r->term;
		c->vote = r->index;
		return 0;
	case JRN_SNAPSHOT:
		if (c->snapshot.kind != 0 || c->entries.n > 0)
			return -EPROTO;
		c->snapshot = *r;
		return 0;
	case JRN_ENTRY:
		return take_entry(c, r);
	default:
		return -ENOTSUP;
	}
}

int
jrn_read(const uint8_t *buf, size_t len, struct jrn_content *ret, struct fault *f)
{
	struct jrn_content c = {0};
	struct jrn_record  r = {0};
	enum verdict       v;
	int                err = 0;

	while (err == 0 && (v = read_record(buf, len, c.end, &r)) == OK) {
		err = take(&c, &r, c.end);
		if (err == 0)
			c.end += padded(r.len);
	}
	if (err == 0 && v != DAMAGED)
		v = judge_end(buf, len, c.end, r.batch);
	if (err == 0 && (v == DAMAGED || c.end == 0))
		err = -EPROTO;
	if (err < 0) {
		jrn_content_fini(&c);
		if (err == -ENOTSUP)
			return fault_plain(f, err,
					   "a newer release wrote it (record %u at byte %zu)",
					   r.kind, c.end);
		return fault_plain(f, err, "%s at byte %zu",
				   err == -ENOMEM ? "out of memory" : "damaged", c.end);
	}
	c.torn  = v == TORN;
	c.batch = r.batch;
	if (c.entries.n > 0 && c.first + c.entries.n <= c.snapshot.index)
		c.entries.n = 0; /* all of it is in the snapshot */
	if (c.entries.n == 0)
		c.first = c.snapshot.index + 1;
	*ret = c;
	return 0;
}

void
jrn_content_fini(struct jrn_content *c)
{
	vec_fini(&c->entries);
}

/* ---- files ---- */

static int
named(struct fault *f, int err, const char *dir)
{
	if (f != NULL && f->set)
		fault_wrap(f, "%s/" FILE_NAME, dir);
	else
		(void)fault_plain(f, err, "%s/" FILE_NAME ": %s", dir, strerror(-err));
	return err;
}

/* Files of another kind must not be taken for an empty replica. */
static int
refuse_others(const char *dir, struct fault *f)
{
	dir_foreach (dir, e)
		if (e.name[0] != '.' && !str_starts(e.name, FILE_NAME))
			return fault_plain(f, -EPROTO, "missing, but there is %s", e.name);
	return 0;
}

int
jrn_open(const char *dir, struct jrn_file *ret, struct jrn_content *c, void **ret_buf,
	 struct fault *f)
{
	_cleanup_(freep) char *path = str_format("%s/" FILE_NAME, dir);
	_cleanup_(freep) char *buf  = NULL;
	struct jrn_file        j    = {.fd = -EBADF, .dir = strdup(dir)};
	size_t                 len  = 0;
	int r = path != NULL && j.dir != NULL ? fs_read_file(path, MAX_BYTES, &buf, &len) : -ENOMEM;

	*c = (struct jrn_content){.first = 1};
	if (r == -ENOENT)
		r = refuse_others(dir, f);
	else if (r == 0)
		r = jrn_read((uint8_t *)buf, len, c, f);
	if (r == 0 && buf != NULL) {
		j.fd = open(path, O_RDWR | O_CLOEXEC);
		r    = j.fd < 0 ? -errno : 0;
	}
	if (r < 0) {
		jrn_content_fini(c);
		free(j.dir);
		return named(f, r, dir);
	}
	j.end    = c->end;
	j.size   = len;
	*ret     = j;
	*ret_buf = TAKE_PTR(buf);
	return 0;
}

void
jrn_close(struct jrn_file *j)
{
	closep(&j->fd);
	free(j->dir);
	*j = (struct jrn_file){.fd = -EBADF};
}

static int
write_at(int fd, const void *data, size_t len, size_t offset)
{
	while (len > 0) {
		ssize_t n = pwrite(fd, data, len, (off_t)offset);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return -errno;
		data = (const uint8_t *)data + n;
		offset += (size_t)n;
		len -= (size_t)n;
	}
	return 0;
}

static int
write_zeros(int fd, size_t from, size_t to)
{
	static const uint8_t zeros[GROWTH_BYTES];
	int                  r = 0;

	for (; r == 0 && from < to; from += sizeof(zeros))
		r = write_at(fd, zeros, MIN(to - from, sizeof(zeros)), from);
	return r;
}

/*
 * Allocates space for the entries up to the next snapshot, in the journal and in its spare. The two
 * files change places at each snapshot, so a state that does not grow needs no free space.
 */
static void
reserve(struct jrn_file *j, size_t end)
{
	_cleanup_(freep) char *path  = NULL;
	_cleanup_(closep) int  spare = -EBADF;
	off_t                  size  = (off_t)(end + RESERVE);

	if (j->reserved >= end + RESERVE / 2)
		return;
	path = str_format("%s/" FILE_NAME ".new", j->dir);
	if (path != NULL)
		spare = open(path, O_RDWR | O_CREAT | O_CLOEXEC, FILE_MODE);
	if (spare >= 0 && fallocate(spare, FALLOC_FL_KEEP_SIZE, 0, size) == 0 &&
	    fallocate(j->fd, FALLOC_FL_KEEP_SIZE, 0, size) == 0)
		j->reserved = (size_t)size;
}

/* Keeps some zeros ahead, so that what a full disk comes to is known before something is lost by it. */
static int
grow(struct jrn_file *j, size_t end)
{
	size_t from = MAX(j->size, end);
	int    r    = 0;

	reserve(j, end);
	if (j->size < end + GROWTH_BYTES / 2) {
		r = write_zeros(j->fd, from, end + GROWTH_BYTES);
		if (r == 0)
			from = end + GROWTH_BYTES;
	}
	j->size    = from;
	j->is_full = r < 0;
	return r == -ENOSPC || r == -EDQUOT ? 0 : r;
}

int
jrn_write(struct jrn_file *j, const struct jrn_bytes *records)
{
	int r = write_at(j->fd, records->v, records->n, j->end);

	if (r == 0)
		r = grow(j, j->end + records->n);
	if (r == 0) /* only begins it; what goes wrong shows in jrn_sync() */
		(void)sync_file_range(j->fd, (off_t)j->end, (off_t)(j->size - j->end),
				      SYNC_FILE_RANGE_WRITE);
	return r;
}

int
jrn_sync(struct jrn_file *j, const struct jrn_bytes *records)
{
	if (fdatasync(j->fd) != 0)
		return -errno;
	j->end += records->n;
	return 0;
}

/* ---- replacing ---- */

static int
copy_record(struct jrn_record r, uint16_t batch, struct jrn_bytes *to)
{
	r.batch = batch;
	return jrn_add(to, &r);
}

/* What stays of the present journal. */
static int
copy_rest(const struct jrn_file *j, uint16_t batch, uint64_t keep, struct jrn_bytes *to,
	  bool with_snapshot)
{
	_cleanup_(freep) void *buf = NULL;
	struct jrn_content     c   = {0};
	struct jrn_file        now = {.fd = -EBADF};
	int                    r   = jrn_open(j->dir, &now, &c, &buf, NULL);

	if (r < 0)
		return r;
	if (with_snapshot && c.snapshot.kind != 0)
		r = copy_record(c.snapshot, batch, to);
	if (r == 0 && c.term != 0)
		r = copy_record(
		    (struct jrn_record){.kind = JRN_VOTE, .term = c.term, .index = c.vote}, batch,
		    to);
	vec_foreach (&c.entries, e)
		if (r == 0 && e->index >= keep)
			r = copy_record(*e, batch, to);
	jrn_content_fini(&c);
	jrn_close(&now);
	return r;
}

/* Overwrites the spare. Truncating it would give its space away. */
static int
write_new(const char *path, const struct jrn_bytes *image)
{
	_cleanup_(closep) int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, FILE_MODE);
	int                   r  = fd < 0 ? -errno : write_at(fd, image->v, image->n, 0);
	struct stat           st;

	if (r == 0)
		r = fstat(fd, &st) == 0 ? write_zeros(fd, image->n, (size_t)st.st_size) : -errno;
	if (r == 0 && fsync(fd) != 0)
		r = -errno;
	return r;
}

static int
put_in_place(struct jrn_file *j, const struct jrn_bytes *image, size_t end)
{
	_cleanup_(freep) char *path   = str_format("%s/" FILE_NAME, j->dir);
	_cleanup_(freep) char *fresh  = str_format("%s/" FILE_NAME ".new", j->dir);
	_cleanup_(freep) char *parent = str_format("%s/..", j->dir);
	bool                   is_new = j->fd < 0;
	int                    fd, r;

	if (path == NULL || fresh == NULL || parent == NULL)
		return -ENOMEM;
	r = is_new ? fs_mkdir_all(j->dir, DIR_MODE) : 0;
	if (r == 0)
		r = write_new(fresh, image);
	if (r == 0 && renameat2(AT_FDCWD, fresh, AT_FDCWD, path, RENAME_EXCHANGE) != 0 &&
	    rename(fresh, path) != 0) /* the first journal, or a file system without exchange */
		r = -errno;
	if (r == 0)
		r = fs_fsync_dir(j->dir);
	if (r == 0 && is_new)
		r = fs_fsync_dir(parent);
	if (r < 0)
		return r;
	fd = open(path, O_RDWR | O_CLOEXEC);
	if (fd < 0)
		return -errno;
	closep(&j->fd);
	j->fd   = fd;
	j->end  = end;
	j->size = image->n;
	j->reserved = 0;
	reserve(j, end);
	return 0;
}

int
jrn_replace(struct jrn_file *j, uint16_t batch, const struct jrn_bytes *head, uint64_t keep,
	    const struct jrn_bytes *tail)
{
	struct jrn_bytes image = {0};
	size_t           end;
	int r = copy_record((struct jrn_record){.kind = JRN_BEGIN, .index = FORMAT}, batch, &image);

	if (r == 0)
		r = vec_reserve(&image, image.n + head->n + tail->n);
	if (r == 0 && head->n > 0) {
		memcpy(image.v + image.n, head->v, head->n);
		image.n += head->n;
	}
	if (r == 0 && j->fd >= 0)
		r = copy_rest(j, batch, keep, &image, head->n == 0);
	end = image.n + tail->n;
	if (r == 0)
		r = vec_reserve(&image, end + GROWTH_BYTES);
	if (r == 0) {
		if (tail->n > 0)
			memcpy(image.v + image.n, tail->v, tail->n);
		memset(image.v + end, 0, GROWTH_BYTES);
		image.n = end + GROWTH_BYTES;
		r       = put_in_place(j, &image, end);
	}
	vec_fini(&image);
	return r;
}
