/*
 * Walks the B+tree of a bbolt file. Only the meta pages have a checksum, so every other number is
 * checked against the page that holds it. Free pages keep old content and are never read.
 * Also builds the file of an empty raft log.
 */
#include "migrate/bolt_private.h"

#include <endian.h>
#include <inttypes.h>
#include <string.h>

#include "common/little_endian.h"

#define MAGIC          0xED0CDAEDU
#define FORMAT         2
#define HEADER_BYTES   16 /* of a page, and of a bucket's value */
#define ELEMENT_BYTES  16
#define PAGE_BYTES_MIN 512
#define PAGE_BYTES_MAX (16 * MIB)
#define DEPTH_MAX      32

enum { KIND_BRANCH = 1, KIND_LEAF = 2, KIND_META = 4, KIND_FREE_LIST = 16 };
enum { FLAG_BUCKET = 1 };

/* Offsets of fields. */
enum { PAGE_ID = 0, PAGE_KIND = 8, PAGE_COUNT = 10, PAGE_OVERFLOW = 12 };
enum { BRANCH_POS = 0, BRANCH_CHILD = 8 };
enum { LEAF_FLAGS = 0, LEAF_POS = 4, LEAF_KEY_BYTES = 8, LEAF_VALUE_BYTES = 12 };
enum {
	META_MAGIC      = 0,
	META_FORMAT     = 4,
	META_PAGE_BYTES = 8,
	META_ROOT       = 16,
	META_FREE_LIST  = 32,
	META_PAGES      = 40,
	META_TXN        = 48,
	META_CHECKSUM   = 56,
	META_BYTES      = 64,
};

bool
mig_bytes_equal(struct mig_bytes bytes, const char *text)
{
	return bytes.len == strlen(text) && memcmp(bytes.p, text, bytes.len) == 0;
}

/* FNV-1a */
static uint64_t
meta_checksum(const uint8_t *meta)
{
	uint64_t hash = 0xCBF29CE484222325ULL;

	for (size_t i = 0; i < META_CHECKSUM; i++)
		hash = (hash ^ meta[i]) * 0x100000001B3ULL;
	return hash;
}

/* The fields of the meta page at an offset; NULL when there is no valid one. */
static const uint8_t *
meta_at(struct mig_bytes file, size_t offset)
{
	const uint8_t *meta;

	if (file.len < offset + HEADER_BYTES + META_BYTES)
		return NULL;
	meta = file.p + offset + HEADER_BYTES;
	if (le_get(meta + META_MAGIC, 4) != MAGIC)
		return NULL;
	return le_get(meta + META_CHECKSUM, 8) == meta_checksum(meta) ? meta : NULL;
}

int
mig_bolt_open(struct mig_bytes file, struct mig_bolt *ret, struct fault *f)
{
	const uint8_t  *meta   = meta_at(file, 0);
	const uint8_t  *second = NULL;
	struct mig_bolt db     = {.file = file};

	for (size_t at = PAGE_BYTES_MIN; second == NULL && at <= PAGE_BYTES_MAX; at *= 2) {
		second = meta_at(file, at);
		if (second != NULL && le_get(second + META_PAGE_BYTES, 4) != at)
			second = NULL;
	}
	db.lost_meta = meta == NULL || second == NULL;
	if (meta == NULL ||
	    (second != NULL && le_get(second + META_TXN, 8) > le_get(meta + META_TXN, 8)))
		meta = second;
	if (meta == NULL)
		return fault_plain(f, -EPROTO,
				   "not a bbolt database, or both meta pages are damaged");
	if (le_get(meta + META_FORMAT, 4) != FORMAT)
		return fault_plain(f, -EPROTO, "unknown bbolt format %" PRIu64,
				   le_get(meta + META_FORMAT, 4));
	db.page_bytes = le_get(meta + META_PAGE_BYTES, 4);
	if (db.page_bytes < PAGE_BYTES_MIN || db.page_bytes > PAGE_BYTES_MAX)
		return fault_plain(f, -EPROTO, "invalid page size %zu", db.page_bytes);
	db.n_pages = MIN(le_get(meta + META_PAGES, 8), file.len / db.page_bytes);
	db.root    = le_get(meta + META_ROOT, 8);
	*ret       = db;
	return 0;
}

struct walk {
	const struct mig_bolt *db;
	mig_bolt_fn            fn;
	void                  *arg;
	struct mig_bytes       last_key; /* keys must ascend, so no leaf is visited twice */
	struct fault          *f;
};

static int walk_page(struct walk *w, uint64_t id, unsigned depth);

static int
damaged(const struct walk *w, struct mig_bytes page, const char *problem)
{
	return fault_plain(w->f, -EPROTO, "page %zu is damaged: %s",
			   (size_t)(page.p - w->db->file.p) / w->db->page_bytes, problem);
}

static int
visit_pair(struct walk *w, struct mig_bytes page, size_t element)
{
	const uint8_t   *e     = page.p + element;
	uint64_t         at    = element + le_get(e + LEAF_POS, 4);
	struct mig_bytes key   = {.len = le_get(e + LEAF_KEY_BYTES, 4)};
	struct mig_bytes value = {.len = le_get(e + LEAF_VALUE_BYTES, 4)};

	if (at + key.len + value.len > page.len)
		return damaged(w, page, "a value ends outside the page");
	key.p   = page.p + at;
	value.p = key.p + key.len;
	if (w->last_key.p != NULL) {
		int order = memcmp(w->last_key.p, key.p, MIN(w->last_key.len, key.len));

		if (order > 0 || (order == 0 && w->last_key.len >= key.len))
			return damaged(w, page, "its keys are out of order");
	}
	w->last_key = key;
	return w->fn(key, value, w->arg, w->f);
}

static int
walk_elements(struct walk *w, struct mig_bytes page, unsigned depth)
{
	uint64_t kind  = le_get(page.p + PAGE_KIND, 2);
	size_t   bytes = le_get(page.p + PAGE_COUNT, 2) * ELEMENT_BYTES;
	int      r     = 0;

	if (kind != KIND_BRANCH && kind != KIND_LEAF)
		return damaged(w, page, "it is neither a branch nor a leaf");
	if (bytes == 0 && depth == 0 && kind == KIND_LEAF)
		return 0;
	/* The first key follows the last element. A count that is too low would cut the log short. */
	if (bytes == 0 || HEADER_BYTES + bytes > page.len ||
	    le_get(page.p + HEADER_BYTES + (kind == KIND_LEAF ? LEAF_POS : BRANCH_POS), 4) != bytes)
		return damaged(w, page, "its number of elements is wrong");
	for (size_t at = HEADER_BYTES; r == 0 && at < HEADER_BYTES + bytes; at += ELEMENT_BYTES)
		r = kind == KIND_LEAF
			? visit_pair(w, page, at)
			: walk_page(w, le_get(page.p + at + BRANCH_CHILD, 8), depth + 1);
	return r;
}

static int
walk_page(struct walk *w, uint64_t id, unsigned depth)
{
	struct mig_bytes page;
	uint64_t         n;

	if (id >= w->db->n_pages)
		return fault_plain(w->f, -EPROTO,
				   "page %" PRIu64 " is missing: the file is truncated or damaged",
				   id);
	page.p   = w->db->file.p + id * w->db->page_bytes;
	n        = le_get(page.p + PAGE_OVERFLOW, 4) + 1;
	page.len = n * w->db->page_bytes;
	if (le_get(page.p + PAGE_ID, 8) != id)
		return damaged(w, page, "it has the number of another page");
	if (n > w->db->n_pages - id)
		return damaged(w, page, "it ends outside the file");
	if (depth == DEPTH_MAX)
		return damaged(w, page, "it is part of a loop");
	return walk_elements(w, page, depth);
}

struct lookup {
	const char      *name;
	struct mig_bytes value;
};

static int
match_bucket(struct mig_bytes key, struct mig_bytes value, void *arg, struct fault *f)
{
	struct lookup *l = arg;

	if (mig_bytes_equal(key, l->name))
		l->value = value;
	return 0;
}

int
mig_bolt_walk(const struct mig_bolt *db, const char *bucket, mig_bolt_fn fn, void *arg,
	      struct fault *f)
{
	struct lookup    l = {.name = bucket};
	struct walk      w = {.db = db, .fn = match_bucket, .arg = &l, .f = f};
	int              r = walk_page(&w, db->root, 0);
	struct mig_bytes inline_page;

	if (r < 0)
		return r;
	if (l.value.len < HEADER_BYTES)
		return fault_plain(f, -EPROTO, "not a raft log: the bucket \"%s\" is missing",
				   bucket);
	w = (struct walk){.db = db, .fn = fn, .arg = arg, .f = f};
	if (le_get(l.value.p, 8) != 0)
		return walk_page(&w, le_get(l.value.p, 8), 0);
	inline_page = (struct mig_bytes){l.value.p + HEADER_BYTES, l.value.len - HEADER_BYTES};
	if (inline_page.len < HEADER_BYTES)
		return damaged(&w, l.value, "an inline bucket is truncated");
	return walk_elements(&w, inline_page, 0);
}

/* ---- writing ---- */

enum { NEW_FREE_LIST = 2, NEW_ROOT = 3, NEW_PAGES = 4 };
#define NEW_PAGE_BYTES ((size_t)MIG_BOLT_EMPTY_BYTES / NEW_PAGES)

struct pair {
	const char *key;
	const void *value;
	size_t      len;
	uint32_t    flags;
};

/* Returns the bytes used. */
static size_t
put_leaf(uint8_t *page, const struct pair *pairs, size_t n)
{
	uint8_t *data = page + HEADER_BYTES + n * ELEMENT_BYTES;

	le_put(page + PAGE_KIND, 2, KIND_LEAF);
	le_put(page + PAGE_COUNT, 2, n);
	for (size_t i = 0; i < n; i++) {
		uint8_t *e = page + HEADER_BYTES + i * ELEMENT_BYTES;

		le_put(e + LEAF_FLAGS, 4, pairs[i].flags);
		le_put(e + LEAF_POS, 4, (uint64_t)(data - e));
		le_put(e + LEAF_KEY_BYTES, 4, strlen(pairs[i].key));
		le_put(e + LEAF_VALUE_BYTES, 4, pairs[i].len);
		data = mempcpy(data, pairs[i].key, strlen(pairs[i].key));
		data = mempcpy(data, pairs[i].value, pairs[i].len);
	}
	return (size_t)(data - page);
}

static void
put_meta(uint8_t *page, uint64_t txn)
{
	uint8_t *meta = page + HEADER_BYTES;

	le_put(page + PAGE_KIND, 2, KIND_META);
	le_put(meta + META_MAGIC, 4, MAGIC);
	le_put(meta + META_FORMAT, 4, FORMAT);
	le_put(meta + META_PAGE_BYTES, 4, NEW_PAGE_BYTES);
	le_put(meta + META_ROOT, 8, NEW_ROOT);
	le_put(meta + META_FREE_LIST, 8, NEW_FREE_LIST);
	le_put(meta + META_PAGES, 8, NEW_PAGES);
	le_put(meta + META_TXN, 8, txn);
	le_put(meta + META_CHECKSUM, 8, meta_checksum(meta));
}

void
mig_bolt_empty_log(uint64_t term, uint8_t file[MIG_BOLT_EMPTY_BYTES])
{
	uint64_t          term_be                = htobe64(term);
	const struct pair setting                = {"CurrentTerm", &term_be, sizeof(term_be), 0};
	uint8_t           conf[128]              = {0};
	uint8_t           logs[2 * HEADER_BYTES] = {0};

	const struct pair buckets[] = {
	    {"conf", conf, HEADER_BYTES + put_leaf(conf + HEADER_BYTES, &setting, 1), FLAG_BUCKET},
	    {"logs", logs, HEADER_BYTES + put_leaf(logs + HEADER_BYTES, NULL, 0), FLAG_BUCKET},
	};

	memset(file, 0, MIG_BOLT_EMPTY_BYTES);
	for (size_t id = 0; id < NEW_PAGES; id++)
		le_put(file + id * NEW_PAGE_BYTES + PAGE_ID, 8, id);
	put_meta(file, 0);
	put_meta(file + NEW_PAGE_BYTES, 1);
	le_put(file + NEW_FREE_LIST * NEW_PAGE_BYTES + PAGE_KIND, 2, KIND_FREE_LIST);
	(void)put_leaf(file + NEW_ROOT * NEW_PAGE_BYTES, buckets, ARRAY_SIZE(buckets)); /* fits */
}
