/*
 * Entries of a shard: a record below container and key in table "entries"; what is too large for it
 * lies in pieces below the value's version in table "pieces". A piece fills
 * whole pages of LMDB, few of them, because it needs them in a row.
 */
#include <endian.h>
#include <string.h>

#include "common/clock.h"
#include "common/crc.h"
#include "store/check.h"
#include "store/store_private.h"

#define PIECE_BYTES (4 * 4096 - 16 /* LMDB's page header */ - REC_PIECE_HEAD)
#define PAGE        4096ULL
#define DEVICE_MIN  (32 * KIB) /* larger values lie on the device when there is one */
#define CLEAR_MAX   64         /* entries removed by a transaction of value_clear() */

/* ---- pieces ---- */

static int
put_on_device(struct shard *s, MDB_txn *txn, uint64_t version, uint32_t part, const uint8_t *data,
	      size_t len)
{
	uint8_t key_bytes[REC_PIECE_KEY], record[REC_BULK_LEN];
	MDB_val key   = {.mv_data = key_bytes, .mv_size = sizeof(key_bytes)};
	MDB_val value = {.mv_data = record, .mv_size = sizeof(record)};

	for (uint32_t i = 0; len > 0; i++) {
		struct extent   e = {0};
		struct rec_bulk b;
		int             r = extent_take(s, txn, (len + BULK_BLOCK - 1) / BULK_BLOCK, &e);

		if (r < 0)
			return r;
		b     = (struct rec_bulk){.start = e.start,
					  .len   = (uint32_t)MIN(len, e.blocks * BULK_BLOCK)};
		b.crc = crc32c(0, data, b.len);
		rec_piece_key(key_bytes, version, part, i);
		rec_bulk_pack(record, key_bytes, &b);
		r = shard_errno(mdb_put(txn, s->pieces, &key, &value, 0));
		if (r == 0)
			r = shard_bulk_write(s, b.start, data, b.len);
		if (r < 0)
			return r;
		data += b.len;
		len -= b.len;
	}
	return 0;
}

static int
put_in_file(struct shard *s, MDB_txn *txn, uint64_t version, uint32_t part, const uint8_t *data,
	    size_t len)
{
	uint8_t key_bytes[REC_PIECE_KEY];
	MDB_val key = {.mv_data = key_bytes, .mv_size = sizeof(key_bytes)}, value;

	for (uint32_t i = 0; len > 0; i++) {
		size_t n = MIN(len, PIECE_BYTES);
		int    rc;

		rec_piece_key(key_bytes, version, part, i);
		value = (MDB_val){.mv_size = REC_PIECE_HEAD + n};
		rc    = mdb_put(txn, s->pieces, &key, &value, MDB_RESERVE);
		if (rc != 0)
			return shard_errno(rc);
		rec_piece_pack(value.mv_data, key_bytes, data, n);
		data += n;
		len -= n;
	}
	return 0;
}

/* Whether a value of len bytes goes to the device; what has no room there stays in the file. */
static bool
belongs_on_device(const struct shard *s, size_t len)
{
	return len >= DEVICE_MIN && s->bulk != NULL &&
	       s->free_blocks * BULK_BLOCK >= len + BULK_BLOCK;
}

static int
put_pieces(struct shard *s, MDB_txn *txn, uint64_t version, uint32_t part, const void *data,
	   size_t len)
{
	return (belongs_on_device(s, len) ? put_on_device : put_in_file)(s, txn, version, part,
									 data, len);
}

static bool
same_version(const MDB_val *key, uint64_t version)
{
	version = htobe64(version);
	return key->mv_size == REC_PIECE_KEY &&
	       memcmp(key->mv_data, &version, sizeof(version)) == 0;
}

/* Walks over the pieces of a value from a part on; fn may delete at the cursor. */
typedef int (*piece_fn)(struct shard *s, MDB_cursor *cursor, const MDB_val *key,
			const MDB_val *data, void *arg);

static int
each_piece(struct shard *s, MDB_txn *txn, uint64_t version, uint32_t part, piece_fn fn, void *arg)
{
	uint8_t     first[REC_PIECE_KEY];
	MDB_val     key = {.mv_data = first, .mv_size = sizeof(first)}, data;
	MDB_cursor *cursor;
	int         rc = mdb_cursor_open(txn, s->pieces, &cursor), r = 0;

	if (rc != 0)
		return shard_errno(rc);
	rec_piece_key(first, version, part, 0);
	rc = mdb_cursor_get(cursor, &key, &data, MDB_SET_RANGE);
	while (rc == 0 && r == 0 && same_version(&key, version)) {
		r = check_large_record(&data) ? fn(s, cursor, &key, &data, arg) : -EBADMSG;
		if (r == 0)
			rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
	}
	mdb_cursor_close(cursor);
	if (r != 0)
		return r == 1 ? 0 : r;
	return rc == MDB_NOTFOUND ? 0 : shard_errno(rc);
}

static int
delete_piece(struct shard *s, MDB_cursor *cursor, const MDB_val *key, const MDB_val *data,
	     void *arg)
{
	struct rec_piece p = {0};
	int              r = rec_piece_unpack(key->mv_data, data, &p);

	if (r == 0 && p.data == NULL)
		r = extent_give(s,
				&(struct extent){.start  = p.bulk.start,
						 .blocks = (p.len + BULK_BLOCK - 1) / BULK_BLOCK});
	return r < 0 ? r : shard_errno(mdb_cursor_del(cursor, 0));
}

static uint32_t
part_of(const MDB_val *key)
{
	uint32_t part;

	memcpy(&part, (const uint8_t *)key->mv_data + 8, sizeof(part));
	return be32toh(part);
}

/*
 * One piece into the job's buffer, or a read from the device begun; 1 when it is of the next part.
 * value.len counts what has come, value.size_bytes is for now what is to come.
 */
static int
gather_piece(struct shard *s, MDB_cursor *cursor, const MDB_val *key, const MDB_val *data,
	     void *arg)
{
	struct job      *j  = arg;
	uint8_t         *to = (uint8_t *)j->buffer + j->value.len;
	struct rec_piece p  = {0};
	int              r;

	if (part_of(key) != j->part)
		return 1;
	r = rec_piece_unpack(key->mv_data, data, &p);
	if (r < 0 || p.len > j->value.size_bytes - j->value.len)
		return -EBADMSG;
	if (p.data != NULL) {
		memcpy(to, p.data, p.len);
	} else {
		r = vec_push(
		    &j->bulks,
		    (struct rec_bulk){.start = j->value.len, .len = p.bulk.len, .crc = p.bulk.crc});
		if (r == 0)
			r = shard_bulk_read(s, p.bulk.start, to, p.len, &j->reads);
	}
	j->value.len += p.len;
	return r;
}

int
value_check(struct job *j)
{
	if (j->reads.err < 0)
		return j->reads.err;
	vec_foreach (&j->bulks, b)
		if (crc32c(0, (uint8_t *)j->buffer + b->start, b->len) != b->crc)
			return -EBADMSG;
	return 0;
}

/* ---- entries ---- */

static size_t
part_len(uint64_t size_bytes, uint32_t part)
{
	uint64_t start = part * STORE_PART_BYTES;

	return start >= size_bytes ? 0 : (size_t)MIN(size_bytes - start, STORE_PART_BYTES);
}

static int
find_entry(struct shard *s, MDB_txn *txn, MDB_val *key, struct rec_entry *ret)
{
	MDB_val data;
	int     rc = mdb_get(txn, s->entries, key, &data);

	return rc != 0 ? shard_errno(rc) : rec_entry_unpack(key, &data, ret);
}

/* Puts the record in place of an old one, whose pieces go. */
static int
put_entry(struct shard *s, MDB_txn *txn, MDB_val *key, const struct rec_entry *e)
{
	struct rec_entry old  = {0};
	MDB_val          data = {.mv_size = rec_entry_len(e->size_bytes)};
	int              r    = find_entry(s, txn, key, &old);

	if (r == 0 && old.size_bytes > REC_INLINE_MAX)
		r = each_piece(s, txn, old.version, 0, delete_piece, NULL);
	if (r < 0 && r != -ENOENT)
		return r;
	r = shard_errno(mdb_put(txn, s->entries, key, &data, MDB_RESERVE));
	if (r == 0)
		rec_entry_pack(data.mv_data, key, e);
	return r;
}

/* Whether the file has room for len more bytes, unless the device takes them, and for its trees. */
static int
take_room(struct shard *s, size_t len)
{
	size_t   here  = belongs_on_device(s, len) ? 0 : len;
	uint64_t pages = here / PAGE + here / PIECE_BYTES + 8;

	if (pages > s->room_pages)
		return -ENOSPC;
	s->room_pages -= pages;
	return 0;
}

static int
put(struct shard *s, MDB_txn *txn, struct job *j)
{
	struct rec_entry e = {.size_bytes = j->len, .value = j->data};
	int              r = take_room(s, j->len);

	if (r < 0)
		return r;
	e.version = s->next_version++;
	if (j->len > REC_INLINE_MAX)
		r = put_pieces(s, txn, e.version, 0, j->data, j->len);
	return r < 0 ? r : put_entry(s, txn, &j->key, &e);
}

static int delete (struct shard *s, MDB_txn *txn, MDB_val *key)
{
	struct rec_entry e = {0};
	int              r = find_entry(s, txn, key, &e);

	if (r == 0 && e.size_bytes > REC_INLINE_MAX)
		r = each_piece(s, txn, e.version, 0, delete_piece, NULL);
	return r < 0 ? r : shard_errno(mdb_del(txn, s->entries, key, NULL));
}

/* ---- values in parts ---- */

/* What table "pending" holds below a version. */
struct pending {
	uint64_t size_bytes;
	uint64_t
	    touched_ms; /* monotonic: what an earlier run of the engine left is cleared anyway */
};

static int
put_pending(struct shard *s, MDB_txn *txn, uint64_t version, uint64_t size_bytes)
{
	struct pending p    = {.size_bytes = size_bytes, .touched_ms = clock_ms(CLOCK_MONOTONIC)};
	MDB_val        key  = {.mv_data = &version, .mv_size = sizeof(version)};
	MDB_val        data = {.mv_data = &p, .mv_size = sizeof(p)};

	return shard_errno(mdb_put(txn, s->pending, &key, &data, 0));
}

static int
find_pending(struct shard *s, MDB_txn *txn, uint64_t version, struct pending *ret)
{
	MDB_val key = {.mv_data = &version, .mv_size = sizeof(version)}, data;
	int     rc  = mdb_get(txn, s->pending, &key, &data);

	if (rc != 0)
		return shard_errno(rc);
	if (data.mv_size != sizeof(*ret))
		return -EBADMSG;
	memcpy(ret, data.mv_data, sizeof(*ret));
	return 0;
}

/* Forgets values that nobody has worked on since `before`; 1 when there were some. */
static int
clear_pending(struct shard *s, MDB_txn *txn, uint64_t before_ms)
{
	MDB_cursor    *cursor;
	MDB_val        key, data;
	struct pending p;
	uint64_t       version;
	int            rc = mdb_cursor_open(txn, s->pending, &cursor), r = 0, changed = 0;

	if (rc != 0)
		return shard_errno(rc);
	while (r == 0 && (rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT)) == 0) {
		if (key.mv_size != sizeof(version) || data.mv_size != sizeof(p)) {
			r = -EBADMSG;
			break;
		}
		memcpy(&version, key.mv_data, sizeof(version));
		memcpy(&p, data.mv_data, sizeof(p));
		if (p.touched_ms >= before_ms)
			continue;
		r = each_piece(s, txn, version, 0, delete_piece, NULL);
		if (r == 0)
			r = shard_errno(mdb_cursor_del(cursor, 0));
		changed = 1;
	}
	mdb_cursor_close(cursor);
	if (r == 0 && rc != MDB_NOTFOUND)
		r = shard_errno(rc);
	return r < 0 ? r : changed;
}

int
value_clear_pending(struct shard *s, MDB_txn *txn)
{
	return clear_pending(s, txn, UINT64_MAX);
}

static int
begin(struct shard *s, MDB_txn *txn, struct job *j)
{
	uint64_t room = s->room_pages * PAGE, now = clock_ms(CLOCK_MONOTONIC);
	int      r;

	if (s->bulk != NULL)
		room += s->free_blocks * BULK_BLOCK;
	if (j->size_bytes > room) /* what cannot fit is refused before it is sent */
		return -ENOSPC;
	r = now > s->idle_ms ? clear_pending(s, txn, now - s->idle_ms) : 0;
	if (r < 0)
		return r;
	j->version = s->next_version++;
	return put_pending(s, txn, j->version, j->size_bytes);
}

static int
delete_piece_of_part(struct shard *s, MDB_cursor *cursor, const MDB_val *key, const MDB_val *data,
		     void *arg)
{
	return part_of(key) == *(const uint32_t *)arg ? delete_piece(s, cursor, key, data, NULL)
						      : 1;
}

static int
put_part(struct shard *s, MDB_txn *txn, struct job *j)
{
	struct pending p = {0};
	int            r = find_pending(s, txn, j->version, &p);

	if (r < 0)
		return r;
	if (j->len != part_len(p.size_bytes, j->part) || j->len == 0)
		return -ERANGE;
	r = take_room(s, j->len);
	if (r == 0)
		r = put_pending(s, txn, j->version, p.size_bytes);
	if (r == 0)
		r = each_piece(s, txn, j->version, j->part, delete_piece_of_part, &j->part);
	return r < 0 ? r : put_pieces(s, txn, j->version, j->part, j->data, j->len);
}

static int
add_len(struct shard *s, MDB_cursor *cursor, const MDB_val *key, const MDB_val *data, void *arg)
{
	struct rec_piece p = {0};
	int              r = rec_piece_unpack(key->mv_data, data, &p);

	*(uint64_t *)arg += p.len;
	return r;
}

static int
end(struct shard *s, MDB_txn *txn, struct job *j)
{
	MDB_val          key = {.mv_data = &j->version, .mv_size = sizeof(j->version)};
	struct rec_entry e   = {0};
	struct pending   p   = {0};
	uint64_t         len = 0;
	int              r   = find_pending(s, txn, j->version, &p);

	if (r == -ENOENT) /* a repeated call finds the value in place */
		return find_entry(s, txn, &j->key, &e) == 0 && e.version == j->version ? 0 : r;
	if (r == 0)
		r = each_piece(s, txn, j->version, 0, add_len, &len);
	if (r == 0 && len != p.size_bytes)
		r = -ENODATA;
	if (r == 0)
		r = shard_errno(mdb_del(txn, s->pending, &key, NULL));
	e = (struct rec_entry){.version = j->version, .size_bytes = p.size_bytes};
	return r < 0 ? r : put_entry(s, txn, &j->key, &e);
}

/* ---- jobs ---- */

bool
value_is_refusal(int err)
{
	return err == -ENOENT || err == -ENODATA || err == -ERANGE;
}

int
value_write(struct shard *s, MDB_txn *txn, struct job *j)
{
	switch (j->op) {
	case JOB_PUT:
		return put(s, txn, j);
	case JOB_BEGIN:
		return begin(s, txn, j);
	case JOB_PART:
		return put_part(s, txn, j);
	case JOB_END:
		return end(s, txn, j);
	case JOB_DELETE:
		return delete (s, txn, &j->key);
	default:
		return -EINVAL;
	}
}

int
value_clear(struct shard *s, MDB_txn *txn, struct job *j)
{
	MDB_cursor *cursor;
	MDB_val     key, data;
	int         r = 0, n = 0, rc = mdb_cursor_open(txn, s->entries, &cursor);

	if (rc != 0)
		return shard_errno(rc);
	for (; r == 0 && n < CLEAR_MAX; n++) {
		struct rec_entry e;

		key = (MDB_val){.mv_data = j->key_bytes, .mv_size = 16};
		rc  = mdb_cursor_get(cursor, &key, &data, MDB_SET_RANGE);
		if (rc != 0 || memcmp(key.mv_data, j->key_bytes, 16) != 0)
			break;
		r = rec_entry_unpack(&key, &data, &e);
		if (r == 0 && e.size_bytes > REC_INLINE_MAX)
			r = each_piece(s, txn, e.version, 0, delete_piece, NULL);
		if (r == 0)
			r = shard_errno(mdb_cursor_del(cursor, 0));
	}
	mdb_cursor_close(cursor);
	if (r == 0 && rc != 0 && rc != MDB_NOTFOUND)
		r = shard_errno(rc);
	return r < 0 ? r : n == CLEAR_MAX;
}

static int
get(struct shard *s, MDB_txn *txn, struct job *j)
{
	struct rec_entry e = {0};
	size_t           len;
	int              r = find_entry(s, txn, &j->key, &e);

	if (r < 0)
		return r;
	if (j->version != 0 && j->version != e.version)
		return -ESTALE;
	len = part_len(e.size_bytes, j->part);
	if (j->buffer == NULL && len >= DEVICE_MIN) /* may come from the device: whole blocks */
		j->is_spare = posix_memalign(&j->buffer, BULK_BLOCK, BULK_MAX) == 0;
	else if (j->buffer == NULL)
		j->buffer = malloc(MAX(len, 1UL));
	if (j->buffer == NULL)
		return -ENOMEM;
	j->value = (struct store_value){.version = e.version, .size_bytes = len, .data = j->buffer};
	if (e.size_bytes <= REC_INLINE_MAX) {
		memcpy(j->buffer, e.value, len);
		j->value.len = len;
	} else if (len > 0) {
		r = each_piece(s, txn, e.version, j->part, gather_piece, j);
	}
	if (r == 0 && j->value.len != len)
		r = -EBADMSG;
	j->value.size_bytes = e.size_bytes;
	return r;
}

static int
list(struct shard *s, MDB_txn *txn, struct job *j)
{
	MDB_cursor *cursor;
	MDB_val     key = j->key, data;
	uint8_t    *to;
	int         r = 0, rc;

	j->items  = calloc(j->max, sizeof(*j->items));
	j->buffer = to = malloc((size_t)j->max * STORE_KEY_MAX);
	if (j->items == NULL || j->buffer == NULL)
		return -ENOMEM;
	rc = mdb_cursor_open(txn, s->entries, &cursor);
	if (rc != 0)
		return shard_errno(rc);
	rc = mdb_cursor_get(cursor, &key, &data, MDB_SET_RANGE);
	if (rc == 0 && key.mv_size == j->key.mv_size &&
	    memcmp(key.mv_data, j->key_bytes, key.mv_size) == 0)
		rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
	while (rc == 0 && r == 0 && j->n_items < j->max &&
	       memcmp(key.mv_data, j->key_bytes, 16) == 0) {
		struct rec_entry e;
		size_t           len = key.mv_size - 16;

		r = rec_entry_unpack(&key, &data, &e);
		if (r < 0)
			break;
		memcpy(to, (uint8_t *)key.mv_data + 16, len);
		j->items[j->n_items++] =
		    (struct store_item){.key = to, .key_len = len, .size_bytes = e.size_bytes};
		to += len;
		rc = mdb_cursor_get(cursor, &key, &data, MDB_NEXT);
	}
	mdb_cursor_close(cursor);
	return r < 0 || rc == MDB_NOTFOUND ? r : shard_errno(rc);
}

int
value_read(struct shard *s, MDB_txn *txn, struct job *j)
{
	return j->op == JOB_GET ? get(s, txn, j) : list(s, txn, j);
}
