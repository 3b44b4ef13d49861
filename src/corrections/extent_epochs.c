/*
 * A rebuild collects the extents of a key in a list. A new extent that begins inside a stripe gets
 * the epoch of its predecessor in that list if that is later, however far away it is. The wrapper
 * takes the preceding extents out of the list during the call.
 */
#include <stdlib.h>

#include "corrections/correction_private.h"

/* The engine's circular list of extents. probe() confirms the layout. */
struct link {
	struct link *next, *prev;
};

struct extent {
	uint64_t    start, length, epoch;
	struct link link;
};
#define EXTENT_OF(at) container_of(at, struct extent, link)

static void
join(struct link *first, struct link *second)
{
	first->next  = second;
	second->prev = first;
}

static int
merge_extent(struct link *list, uint64_t start, uint64_t length, uint64_t epoch, uint64_t stripe,
	     word r6)
{
	struct link *first = list->next;
	struct link *rest  = first;
	struct link *before;
	int          rc;

	/* The list can be unsorted. The engine inserts before the first that reaches `start`. */
	while (rest != list && EXTENT_OF(rest)->start + EXTENT_OF(rest)->length < start)
		rest = rest->next;
	before = rest->prev;
	if (stripe == 0 || before == list || EXTENT_OF(before)->epoch <= epoch)
		return ORIGINAL(merge_import, merge_extent)(list, start, length, epoch, stripe, r6);

	join(list, rest);
	rc = ORIGINAL(merge_import, merge_extent)(list, start, length, epoch, stripe, r6);
	join(before, list->next);
	join(list, first);
	return rc;
}

static bool
is_extent(struct link *link, uint64_t start, uint64_t length, uint64_t epoch)
{
	const struct extent *e = EXTENT_OF(link);

	return e->epoch == epoch && e->length == length && e->start == start;
}

enum { STRIPE = 100, EARLY = 1001, LATE = 1002 };

/* Whether an EARLY extent behind a LATE one of another stripe keeps its epoch, or gets `other`. */
static bool
merges_to(__typeof__(merge_extent) *function, uint64_t other)
{
	struct link list = {&list, &list};

	/* A list of an unknown layout cannot be freed. */
	if (function(&list, 10, 20, LATE, STRIPE, 0) != 0 ||
	    function(&list, 230, 40, EARLY, STRIPE, 0) != 0 || list.next == &list ||
	    list.next->next != list.prev || !is_extent(list.next, 10, 20, LATE) ||
	    (!is_extent(list.prev, 230, 40, EARLY) && !is_extent(list.prev, 230, 40, other)))
		return false;
	free(EXTENT_OF(list.next));
	free(EXTENT_OF(list.prev));
	return true;
}

static bool
probe(void)
{
	return merges_to(merge_import.original, LATE) && merges_to(merge_extent, EARLY);
}

struct import merge_import = {OBJECT_MODULE, "merge_recx", merge_extent, NULL, probe};
