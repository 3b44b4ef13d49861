/*
 * The format of LMDB 0.9's data files, as far as it must be right: two meta pages, of which the later
 * counts; a tree for the free list and one for the tables, whose leaves hold the roots of theirs.
 */
#include "store/check.h"

#include <string.h>

#include "common/str.h"

#define PAGE      4096U
#define HEADER    16U
#define NODE      8U
#define MAGIC     0xBEEFC0DEU
#define VERSION   1
#define NO_PAGE   UINT64_MAX
#define DEPTH_MAX 32
#define TABLE_MAX 32 /* bytes of a table's name */

enum { PAGE_BRANCH = 1, PAGE_LEAF = 2, PAGE_OVERFLOW = 4, PAGE_META = 8 };
enum { NODE_LARGE = 1, NODE_TABLE = 2 };

struct page {
	uint64_t number;
	uint16_t pad;
	uint16_t flags;
	union {
		struct {
			uint16_t lower, upper;
		};
		uint32_t pages; /* of a large record */
	};
	uint16_t nodes[];
};

struct node {
	uint16_t low, high; /* length of the data, or number of the page below */
	uint16_t flags;     /* or the number's upper bits */
	uint16_t key_len;
	uint8_t  bytes[];
};

struct tree {
	uint32_t pad; /* of the free list: size of a page */
	uint16_t flags;
	uint16_t depth;
	uint64_t branches, leaves, larges, records;
	uint64_t root;
};

struct meta {
	uint32_t    magic, version;
	uint64_t    address, map_size;
	struct tree free, tables;
	uint64_t    last_page, txn;
};

struct check {
	const uint8_t  *map;
	uint64_t        last_page;
	uint8_t        *seen; /* a bit a page */
	check_record_fn fn;
	void           *arg;
	struct fault   *f;

	/* the tree that is followed */
	char     table[TABLE_MAX + 1];
	bool     is_free_list, is_list_of_tables;
	MDB_val  previous; /* key */
	uint64_t records;
};

static int
damaged(struct check *c, uint64_t page, const char *what)
{
	return fault_plain(c->f, -EBADMSG, "page %llu %s", (unsigned long long)page, what);
}

/* Notes that `pages` from `first` on are used; false when one is used already, or not there. */
static bool
claim(struct check *c, uint64_t first, uint64_t pages)
{
	if (first < 2 || first > c->last_page || pages > c->last_page - first + 1)
		return false;
	for (uint64_t p = first; p < first + pages; p++) {
		if ((c->seen[p / 8] >> p % 8 & 1) != 0)
			return false;
		c->seen[p / 8] |= (uint8_t)(1 << p % 8);
	}
	return true;
}

static uint64_t
large_pages(size_t len)
{
	return (HEADER - 1 + len) / PAGE + 1;
}

bool
check_large_record(const MDB_val *data)
{
	const struct page *p;

	/* in a leaf, bytes of a record are never so near the page's beginning */
	if ((uintptr_t)data->mv_data % PAGE != HEADER)
		return true;
	p = (const struct page *)((const uint8_t *)data->mv_data - HEADER);
	return p->flags == PAGE_OVERFLOW && p->pages == large_pages(data->mv_size);
}

/* ---- records ---- */

static int
compare(const struct check *c, const MDB_val *a, const MDB_val *b)
{
	uint64_t x, y;
	int      d;

	if (c->is_free_list) { /* numbers of transactions */
		memcpy(&x, a->mv_data, sizeof(x));
		memcpy(&y, b->mv_data, sizeof(y));
		return (x > y) - (x < y);
	}
	d = memcmp(a->mv_data, b->mv_data, MIN(a->mv_size, b->mv_size));
	return d != 0 ? d : (a->mv_size > b->mv_size) - (a->mv_size < b->mv_size);
}

/* The free list's record: how many pages, and which. */
static int
check_free_pages(struct check *c, uint64_t page, const uint8_t *list, size_t len)
{
	uint64_t n, number;

	if (len < sizeof(n))
		return damaged(c, page, "has a cut list of free pages");
	memcpy(&n, list, sizeof(n));
	if (n > len / sizeof(n) - 1)
		return damaged(c, page, "has a cut list of free pages");
	for (uint64_t i = 1; i <= n; i++) {
		memcpy(&number, list + i * sizeof(number), sizeof(number));
		if (!claim(c, number, 1))
			return damaged(c, number, "is free and in use");
	}
	return 0;
}

static int
check_large(struct check *c, uint64_t page, const uint8_t *bytes, size_t len)
{
	const struct page *p;
	uint64_t           first;

	memcpy(&first, bytes, sizeof(first));
	if (!claim(c, first, large_pages(len)))
		return damaged(c, page, "points to pages that something else uses");
	if (!c->is_free_list)
		return 0;
	p = (const struct page *)(c->map + first * PAGE);
	if (p->number != first || p->flags != PAGE_OVERFLOW || p->pages != large_pages(len))
		return damaged(c, first, "is no list of free pages");
	return check_free_pages(c, first, (const uint8_t *)p + HEADER, len);
}

static int follow_table(struct check *c, const MDB_val *name, const struct tree *t);

static int
check_record(struct check *c, uint64_t page, const struct node *n, const MDB_val *key, size_t room)
{
	size_t      len   = n->low | (size_t)n->high << 16;
	bool        large = (n->flags & NODE_LARGE) != 0;
	MDB_val     data  = {.mv_data = (void *)(n->bytes + n->key_len), .mv_size = len};
	struct tree t;
	int         r = 0;

	if ((n->flags & ~(NODE_LARGE | NODE_TABLE)) != 0 || (large ? sizeof(uint64_t) : len) > room)
		return damaged(c, page, "has a broken record");
	if (large)
		r = check_large(c, page, data.mv_data, len);
	else if (c->is_free_list)
		return check_free_pages(c, page, data.mv_data, len);
	if (r < 0 || c->is_free_list)
		return r;
	if (c->is_list_of_tables) {
		if (n->flags != NODE_TABLE || len != sizeof(t) || key->mv_size > TABLE_MAX)
			return damaged(c, page, "has a broken table");
		memcpy(&t, data.mv_data, sizeof(t));
		return follow_table(c, key, &t);
	}
	r = n->flags == NODE_TABLE ? -EBADMSG : c->fn(c->table, key, large ? NULL : &data, c->arg);
	return r == -EBADMSG ? damaged(c, page, "has a record that fails its checksum") : r;
}

/* ---- pages ---- */

static const struct node *
node_at(const struct page *p, unsigned i, size_t *ret_room)
{
	unsigned           at = p->nodes[i];
	const struct node *n;

	if (at < p->upper || at % 2 != 0 || at > PAGE - NODE)
		return NULL;
	n = (const struct node *)((const uint8_t *)p + at);
	if (n->key_len > PAGE - NODE - at)
		return NULL;
	*ret_room = PAGE - NODE - at - n->key_len;
	return n;
}

static int follow(struct check *c, uint64_t number, unsigned depth, const MDB_val *low);

/* low: no key may be smaller; NULL for the leftmost. */
static int
check_node(struct check *c, const struct page *p, unsigned i, unsigned depth, const MDB_val *low)
{
	size_t             room;
	const struct node *n = node_at(p, i, &room);
	MDB_val            key;
	int                r;

	if (n == NULL)
		return damaged(c, p->number, "points out of itself");
	key = (MDB_val){.mv_data = (void *)n->bytes, .mv_size = n->key_len};
	if (depth > 1 && i == 0) /* the first key of a branch is not kept */
		return follow(c, n->low | (uint64_t)n->high << 16 | (uint64_t)n->flags << 32,
			      depth - 1, low);
	if (key.mv_size == 0 || (c->is_free_list && key.mv_size != sizeof(uint64_t)))
		return damaged(c, p->number, "has a record without a key");
	if ((low != NULL && compare(c, &key, low) < 0) ||
	    (c->previous.mv_data != NULL && compare(c, &key, &c->previous) <= 0))
		return damaged(c, p->number, "has keys out of order");
	if (depth > 1)
		return follow(c, n->low | (uint64_t)n->high << 16 | (uint64_t)n->flags << 32,
			      depth - 1, &key);
	c->records++;
	r           = check_record(c, p->number, n, &key, room);
	c->previous = key;
	return r;
}

static int
follow(struct check *c, uint64_t number, unsigned depth, const MDB_val *low)
{
	const struct page *p;
	unsigned           n;
	int                r = 0;

	if (!claim(c, number, 1))
		return damaged(c, number, "is used twice or does not exist");
	p = (const struct page *)(c->map + number * PAGE);
	if (p->number != number || p->flags != (depth > 1 ? PAGE_BRANCH : PAGE_LEAF) ||
	    p->lower < HEADER || p->lower % 2 != 0 || p->lower > p->upper || p->upper > PAGE)
		return damaged(c, number, "has a broken header");
	n = (p->lower - HEADER) / 2;
	if (n == 0)
		return damaged(c, number, "is empty");
	for (unsigned i = 0; i < n && r == 0; i++)
		r = check_node(c, p, i, depth, low);
	return r;
}

/* ---- trees ---- */

static int
follow_tree(struct check *c, const struct tree *t)
{
	int r;

	c->previous = (MDB_val){0};
	c->records  = 0;
	if (t->root == NO_PAGE)
		return t->records == 0 && t->depth == 0
			   ? 0
			   : fault_plain(c->f, -EBADMSG, "a table has lost its records");
	if (t->depth == 0 || t->depth > DEPTH_MAX)
		return fault_plain(c->f, -EBADMSG, "a table has a broken root");
	r = follow(c, t->root, t->depth, NULL);
	if (r == 0 && c->records != t->records)
		r = fault_plain(c->f, -EBADMSG, "a table has %llu records instead of %llu",
				(unsigned long long)c->records, (unsigned long long)t->records);
	return r;
}

static int
follow_table(struct check *c, const MDB_val *name, const struct tree *t)
{
	MDB_val  previous = c->previous;
	uint64_t records  = c->records;
	int      r;

	memcpy(c->table, name->mv_data, name->mv_size);
	c->table[name->mv_size] = '\0';
	c->is_list_of_tables    = false;
	r                       = follow_tree(c, t);
	c->is_list_of_tables    = true;
	c->previous             = previous;
	c->records              = records;
	return r;
}

static bool
read_meta(const uint8_t *map, size_t len, unsigned i, struct meta *ret)
{
	struct page p;

	memcpy(&p, map + i * PAGE, sizeof(p));
	memcpy(ret, map + i * PAGE + HEADER, sizeof(*ret));
	return p.number == i && p.flags == PAGE_META && ret->magic == MAGIC &&
	       ret->version == VERSION && ret->free.pad == PAGE && ret->last_page >= 1 &&
	       ret->last_page < len / PAGE;
}

int
check_lmdb(const void *map, size_t len, check_record_fn fn, void *arg, struct fault *f)
{
	struct check c = {.map = map, .fn = fn, .arg = arg, .f = f};
	struct meta  m[2], *latest;
	int          r;

	if (len < 2 * PAGE || !read_meta(map, len, 0, &m[0]) || !read_meta(map, len, 1, &m[1]))
		return fault_plain(f, -EBADMSG, "the first pages are not those of a store");
	/* each commit replaces the older one, in turn */
	if (m[0].txn + m[1].txn > 0 &&
	    (m[0].txn % 2 != 0 || m[1].txn % 2 != 1 ||
	     (m[0].txn > m[1].txn ? m[0].txn - m[1].txn : m[1].txn - m[0].txn) != 1))
		return fault_plain(f, -EBADMSG, "the first pages do not fit together");
	latest      = &m[m[1].txn > m[0].txn];
	c.last_page = latest->last_page;
	c.seen      = calloc(c.last_page / 8 + 1, 1);
	if (c.seen == NULL)
		return fault_plain(f, -ENOMEM, "out of memory");
	c.is_list_of_tables = true;
	r                   = follow_tree(&c, &latest->tables);
	c.is_list_of_tables = false;
	c.is_free_list      = true;
	if (r == 0)
		r = follow_tree(&c, &latest->free);
	free(c.seen);
	return r;
}
