/*
 * Keys of a container in one order: each target gives its own, ordered, some at a time; the smallest
 * of all is the next.
 */
#include <string.h>

#include "client/client_private.h"

#define PAGE 512 /* keys asked for at a time */

struct row {
	Eng__IoResp *page;
	size_t       next;
	bool         last; /* no page follows */
};

/* Makes sure that the row has a key, unless there are no more. */
static int
fill(struct daos_kv_cont *c, size_t place, struct row *row, struct daos_kv_error *e)
{
	Eng__IoReq   req = ENG__IO_REQ__INIT;
	Eng__IoResp *page;
	int          r;

	if (row->last || (row->page != NULL && row->next < row->page->n_items))
		return 0;
	req.op  = ENG__IO_OP__IO_LIST;
	req.max = PAGE;
	if (row->page != NULL)
		req.key = row->page->items[row->page->n_items - 1]->key;
	r = dae_ask_target(c, place, &req, &page, e);
	if (r < 0)
		return r;
	if (row->page != NULL)
		eng__io_resp__free_unpacked(row->page, NULL);
	row->page = page;
	row->next = 0;
	row->last = page->n_items == 0;
	return page->status != 0
		   ? dae_refused(e, page->status, "keys of container %s", c->opened->uuid)
		   : 0;
}

static const Eng__IoItem *
head(const struct row *row)
{
	return row->page != NULL && row->next < row->page->n_items ? row->page->items[row->next]
								   : NULL;
}

static bool
is_before(const Eng__IoItem *a, const Eng__IoItem *b)
{
	int c = memcmp(a->key.data, b->key.data, MIN(a->key.len, b->key.len));

	return c < 0 || (c == 0 && a->key.len < b->key.len);
}

/* Called after the last key, so that the keys that remain can still be listed. */
static int
check_complete(const struct daos_kv_cont *c, const struct row *rows, size_t n,
	       struct daos_kv_error *e)
{
	for (size_t i = 0; i < n; i++)
		if (rows[i].page->incomplete)
			return dae_refused(e, -DER_DATA_LOSS,
					   "the list is incomplete: rank %u has lost its values",
					   c->opened->targets[i]->rank);
	return 0;
}

static int
merge(struct daos_kv_cont *c, struct row *rows, size_t n, daos_kv_key_fn fn, void *arg,
      struct daos_kv_error *e)
{
	for (;;) {
		struct row *first = NULL;
		int         r;

		for (size_t i = 0; i < n; i++) {
			r = fill(c, i, &rows[i], e);
			if (r < 0)
				return r;
			if (head(&rows[i]) != NULL &&
			    (first == NULL || is_before(head(&rows[i]), head(first))))
				first = &rows[i];
		}
		if (first == NULL)
			return check_complete(c, rows, n, e);
		r = fn(head(first)->key.data, head(first)->key.len, head(first)->size, arg);
		if (r != 0)
			return r;
		first->next++;
	}
}

int
daos_kv_list(struct daos_kv_cont *c, daos_kv_key_fn fn, void *arg, struct daos_kv_error *e)
{
	size_t      n    = c->opened->n_targets;
	struct row *rows = calloc(n, sizeof(*rows));
	int         r =
            rows != NULL ? merge(c, rows, n, fn, arg, e) : dae_error(e, -ENOMEM, "out of memory");

	for (size_t i = 0; rows != NULL && i < n; i++)
		if (rows[i].page != NULL)
			eng__io_resp__free_unpacked(rows[i].page, NULL);
	free(rows);
	return r;
}
