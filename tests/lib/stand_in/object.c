/* The stand-in's libobj.so. Its assertions are what must hold with and without corrections. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/util.h"
#include "stand_in.h"

#define PIECES UINT64_C(50)
#define STRIPE UINT64_C(100)

#ifdef WITH_POINTER /* a call that goes through no slot */
static int (*volatile fetch)(unsigned *, unsigned char *) = ds_cont_fetch_ec_agg_boundary;
#else
#define fetch ds_cont_fetch_ec_agg_boundary
#endif

static bool
skips_objects(void)
{
	unsigned char returning = RETURNING;
	unsigned char cached    = CACHED;
	unsigned char destroyed = DESTROYED;
	unsigned      requests  = 0;
	int           rc        = ds_cont_fetch_ec_agg_boundary(&requests, &cached);

	assert(rc == 0 && requests == 1);
	rc = ds_cont_fetch_ec_agg_boundary(&requests, &destroyed);
	assert(rc == NO_SUCH_CONTAINER && requests <= 3);
	return fetch(&requests, &returning) != 0;
}

static void
aggregate(struct container *c)
{
	int rc = c->written ? vos_iterate_obj(NULL, NULL, NULL, NULL, c, NULL) : 1;

	assert((rc == 0) == c->aggregated); /* success would count as a complete pass */
}

static bool
skips_after_restart(void)
{
	struct container c = {0};

	cont_aggregate_interval(&c, aggregate, NULL);
	return !c.aggregated;
}

static bool
skips_after_rebuild(void)
{
	struct container  c      = {0};
	struct container *opened = NULL;
	int rc = ds_cont_child_open_create(&c, (unsigned char[]){DESTROYED}, false, &opened);

	assert(rc == NO_SUCH_CONTAINER);
	rc = ds_cont_child_open_create(&c, (unsigned char[]){CACHED}, false, &opened);
	assert(rc == 0 && opened == &c);
	aggregate(&c);
	return !c.aggregated;
}

/* After skips_after_rebuild(). */
static bool
skips_keys(void)
{
	assert(last_write_of(UINT64_MAX) == UINT64_MAX);
	return last_write_of(1) == 1;
}

__attribute__((noinline)) static uint64_t
rebuilt_size(uint64_t extents, bool is_coded)
{
	uint64_t size = daos_iods_len(&extents, extents > 0);

	return size + daos_iods_len(is_coded ? &extents : NULL, 0);
}

static bool
flattens_small_extents(void)
{
	assert(rebuilt_size(100, false) == 100 && rebuilt_size(5000, true) == 5000);
	assert(daos_iods_len(&(uint64_t){100}, 1) == 100); /* another caller */
	assert(rebuilt_size(0, false) == 0 && rebuilt_size(0, true) == 0);
	return rebuilt_size(100, true) < 2048;
}

struct rebuilt {
	uint64_t sum; /* of the starts */
	bool     is_changed;
};

static int
take_batch(struct batch *b, void *arg)
{
	struct rebuilt *r         = arg;
	bool            is_merged = daos_iov_cmp(&(uint64_t){0}, b->dkey);

	for (int i = 0; i <= b->last; i++) {
		const struct value *v = &b->values[i];

		assert(is_merged || v->record_size == 0);
		for (uint64_t k = 0; k < v->count; k++) {
			assert(b->epochs[i][k] == v->ranges[2 * k]);
			r->sum += v->ranges[2 * k];
			r->is_changed |= v->record_size == 0 &&
					 (is_merged || b->latest_epoch[i] != b->epochs[i][k]);
		}
	}
	return 0;
}

static bool
changes_holes_of(uint64_t class)
{
	struct rebuilt r = {0};

	(void)dc_obj_enum_unpack((struct object_id){.high = class << 48}, NULL, 0, NULL, NULL,
				 take_batch, &r);
	assert(r.sum == 321);
	return r.is_changed;
}

static bool
changes_holes(void)
{
	assert(changes_holes_of(8)); /* harmless in a replicated object */
	return changes_holes_of(32);
}

static int
record_parity(uint64_t iterator, void *extent, int type, void *query, void *arg, void *actions)
{
	((uint64_t *)arg)[PARITY_EPOCH] = 5;
	return 0;
}

/* Completes the words of stripe 3, and looks up its parity. */
static void
look_up(uint64_t *s, void *dtx)
{
	uint64_t query[] = {[QUERY_ITERATOR] = 77,
			    [QUERY_START]    = PARITY_BIT + (3 * STRIPE),
			    [QUERY_LENGTH]   = STRIPE,
			    [QUERY_END]      = s[PASS_END]};

	s[CLASS]        = 2 + (STRIPE << 32);
	s[ITERATOR]     = query[QUERY_ITERATOR];
	s[FIRST_WRITE]  = s[LAST_WRITE];
	s[PARITY_START] = query[QUERY_START];
	(void)vos_iterate(query, 6, false, NULL, record_parity, NULL, s, dtx);
	assert(query[QUERY_ITERATOR] == s[ITERATOR] && query[QUERY_START] == s[PARITY_START]);
}

static bool
finds_old_parity(uint64_t object, uint64_t pass_start)
{
	uint64_t s[] = {[OBJECT] = object,         [NUMBER] = 3,
			[LAST_WRITE] = 20,         [PARITY_EPOCH] = UINT64_MAX,
			[PASS_START] = pass_start, [PASS_END] = 30};

	look_up(s, NULL);
	return s[PARITY_EPOCH] != UINT64_MAX;
}

static bool
stops_at_snapshot(void)
{
	assert(!finds_old_parity(HOLED, 10) && !finds_old_parity(1, 0));
	return !finds_old_parity(1, 10);
}

/* The epoch at which a pass up to `end` encodes the stripe. */
static uint64_t
encoded_at(uint64_t parity, uint64_t written, uint64_t end, uint64_t number, void *dtx)
{
	uint64_t s[] = {
	    [NUMBER] = number, [LAST_WRITE] = written, [PARITY_EPOCH] = parity, [PASS_END] = end};

	look_up(s, dtx);
	return s[LAST_WRITE];
}

static bool
encodes_before_rebuild(void)
{
	uint64_t before = d_hlc_get();
	uint64_t after;

	start_rebuild();
	after = d_hlc_get();
	assert(encoded_at(1, after, after + 9, 3, NULL) == after);
	assert(encoded_at(before, before, after, 3, NULL) == before); /* the parity is current */
	assert(encoded_at(1, before, before + 1, 3, NULL) <= before + 1); /* a snapshot */
	assert(encoded_at(1, before, after, 3, &after) == before);        /* a client's listing */
	if (getenv("STAND_IN_OTHER_LAYOUT") != NULL)
		assert(encoded_at(1, before, after, 4, NULL) == before);
	return encoded_at(1, before, after, 3, NULL) == before ||
	       encoded_at(UINT64_MAX, before, after, 3, NULL) == before;
}

static bool
aggregates_early(void)
{
	struct container c = {.written = true};
	bool             early;

	start_rebuild();
	advance_clock(LAG_S - 1);
	aggregate(&c);
	early = c.aggregated;
	advance_clock(1);
	aggregate(&c);
	assert(c.aggregated);
	return early;
}

static uint64_t
epoch_in(uint64_t stripe)
{
	return 2 + (stripe * 31 % PIECES);
}

/* Each stripe gets a piece, in a mixed order, and then an older one that touches it. */
static bool
changes_epochs(void)
{
	struct node list    = {&list, &list};
	bool        changed = false;
	uint64_t    n       = 0;

	for (uint64_t i = 0; i < 2 * PIECES; i++) {
		uint64_t s = i * 17 % PIECES;

		(void)merge_recx(&list, (s * STRIPE) + (i < PIECES ? 10 : 20), 10,
				 i < PIECES ? epoch_in(s) : 1, STRIPE);
	}
	for (struct node *at = list.next; at != &list; n++) {
		struct piece *p = container_of(at, struct piece, node);

		assert(at->next->prev == at);
		changed |=
		    p->start != (n * STRIPE) + 10 || p->length != 20 || p->epoch != epoch_in(n);
		at = at->next;
		free(p);
	}
	return changed || n != PIECES;
}

void
print_faults(void)
{
	(void)printf("faults:%s", skips_objects() ? " objects" : "");
	(void)printf("%s", skips_after_restart() ? " restart" : "");
	(void)printf("%s", changes_epochs() ? " epochs" : "");
	(void)printf("%s", skips_after_rebuild() ? " rebuild" : "");
	(void)printf("%s", skips_keys() ? " keys" : "");
	(void)printf("%s", flattens_small_extents() ? " small" : "");
	(void)printf("%s", encodes_before_rebuild() ? " encoding" : "");
	(void)printf("%s", stops_at_snapshot() ? " snapshot" : "");
	(void)printf("%s", changes_holes() ? " holes" : "");
	(void)printf("%s.\n", aggregates_early() ? " early" : "");
	(void)fflush(stdout);
}
