/*
 * Free space on a shard's part of the device, in blocks, kept in the shard's own file: table "free"
 * has start → length, table "fits" the same by length. What a transaction frees is put back when it
 * ends, so that nothing is written over what the last durable state still needs.
 */
#include <endian.h>
#include <string.h>

#include "store/store_private.h"

struct by_start {
	uint64_t start; /* big endian, as LMDB compares bytes */
};

struct by_length {
	uint64_t blocks, start; /* big endian */
};

static int
add(struct shard *s, MDB_txn *txn, uint64_t start, uint64_t blocks)
{
	struct by_start  a    = {htobe64(start)};
	struct by_length b    = {htobe64(blocks), htobe64(start)};
	MDB_val          key  = {.mv_data = &a, .mv_size = sizeof(a)};
	MDB_val          data = {.mv_data = &b.blocks, .mv_size = sizeof(b.blocks)};
	int              rc   = mdb_put(txn, s->free, &key, &data, MDB_NOOVERWRITE);

	key  = (MDB_val){.mv_data = &b, .mv_size = sizeof(b)};
	data = (MDB_val){.mv_data = NULL, .mv_size = 0};
	if (rc == 0)
		rc = mdb_put(txn, s->fits, &key, &data, MDB_NOOVERWRITE);
	return rc == MDB_KEYEXIST ? -EBADMSG : shard_errno(rc);
}

static int
drop(struct shard *s, MDB_txn *txn, uint64_t start, uint64_t blocks)
{
	struct by_start  a   = {htobe64(start)};
	struct by_length b   = {htobe64(blocks), htobe64(start)};
	MDB_val          key = {.mv_data = &a, .mv_size = sizeof(a)};
	int              rc  = mdb_del(txn, s->free, &key, NULL);

	key = (MDB_val){.mv_data = &b, .mv_size = sizeof(b)};
	if (rc == 0)
		rc = mdb_del(txn, s->fits, &key, NULL);
	return rc == MDB_NOTFOUND ? -EBADMSG : shard_errno(rc);
}

int
extent_init(struct shard *s, MDB_txn *txn)
{
	s->free_blocks = s->data_bytes / BULK_BLOCK;
	return s->free_blocks > 0 ? add(s, txn, 0, s->free_blocks) : 0;
}

/* The smallest free run of at least `blocks`, else the longest there is. */
static int
find(struct shard *s, MDB_txn *txn, uint64_t blocks, struct extent *ret)
{
	struct by_length at  = {htobe64(blocks), 0};
	MDB_val          key = {.mv_data = &at, .mv_size = sizeof(at)}, data;
	MDB_cursor      *cursor;
	int              rc = mdb_cursor_open(txn, s->fits, &cursor);

	if (rc != 0)
		return shard_errno(rc);
	rc = mdb_cursor_get(cursor, &key, &data, MDB_SET_RANGE);
	if (rc == MDB_NOTFOUND)
		rc = mdb_cursor_get(cursor, &key, &data, MDB_LAST);
	if (rc == 0 && key.mv_size == sizeof(at))
		memcpy(&at, key.mv_data, sizeof(at));
	mdb_cursor_close(cursor);
	if (rc != 0)
		return rc == MDB_NOTFOUND ? -ENOSPC : shard_errno(rc);
	*ret = (struct extent){.start = be64toh(at.start), .blocks = be64toh(at.blocks)};
	return 0;
}

int
extent_take(struct shard *s, MDB_txn *txn, uint64_t blocks, struct extent *ret)
{
	struct extent e = {0};
	uint64_t      left;
	int           r = find(s, txn, blocks, &e);

	if (r < 0)
		return r;
	if (e.blocks > s->free_blocks)
		return -EBADMSG;
	left = e.blocks > blocks ? e.blocks - blocks : 0;
	r    = drop(s, txn, e.start, e.blocks);
	e.blocks -= left;
	if (r == 0 && left > 0)
		r = add(s, txn, e.start + e.blocks, left);
	if (r < 0)
		return r;
	s->free_blocks -= e.blocks;
	*ret = e;
	return 0;
}

/* The free runs that touch e. */
static int
neighbours(struct shard *s, MDB_txn *txn, const struct extent *e, struct extent *before,
	   struct extent *after)
{
	struct by_start at  = {htobe64(e->start)};
	MDB_val         key = {.mv_data = &at, .mv_size = sizeof(at)}, data;
	MDB_cursor     *cursor;
	uint64_t        start, blocks;
	int             rc = mdb_cursor_open(txn, s->free, &cursor);

	*before = *after = (struct extent){0};
	if (rc != 0)
		return shard_errno(rc);
	rc = mdb_cursor_get(cursor, &key, &data, MDB_SET_RANGE);
	if (rc == 0) {
		memcpy(&start, key.mv_data, sizeof(start));
		memcpy(&blocks, data.mv_data, sizeof(blocks));
		if (be64toh(start) == e->start + e->blocks)
			*after = (struct extent){be64toh(start), be64toh(blocks)};
		rc = mdb_cursor_get(cursor, &key, &data, MDB_PREV);
	} else if (rc == MDB_NOTFOUND) {
		rc = mdb_cursor_get(cursor, &key, &data, MDB_LAST);
	}
	if (rc == 0) {
		memcpy(&start, key.mv_data, sizeof(start));
		memcpy(&blocks, data.mv_data, sizeof(blocks));
		if (be64toh(start) + be64toh(blocks) == e->start)
			*before = (struct extent){be64toh(start), be64toh(blocks)};
	}
	mdb_cursor_close(cursor);
	return rc == MDB_NOTFOUND ? 0 : shard_errno(rc);
}

static int
put_back(struct shard *s, MDB_txn *txn, struct extent e)
{
	struct extent before, after;
	uint64_t      blocks = e.blocks;
	int           r      = neighbours(s, txn, &e, &before, &after);

	if (r == 0 && before.blocks > 0)
		r = drop(s, txn, before.start, before.blocks);
	if (r == 0 && after.blocks > 0)
		r = drop(s, txn, after.start, after.blocks);
	if (before.blocks > 0)
		e.start = before.start;
	e.blocks += before.blocks + after.blocks;
	if (r == 0)
		r = add(s, txn, e.start, e.blocks);
	if (r == 0)
		s->free_blocks += blocks;
	return r;
}

int
extent_give(struct shard *s, const struct extent *e)
{
	return vec_push(&s->given, *e);
}

int
extent_settle(struct shard *s, MDB_txn *txn)
{
	int r = 0;

	vec_foreach (&s->given, e)
		if (r == 0)
			r = put_back(s, txn, *e);
	s->given.n = 0;
	return r;
}
