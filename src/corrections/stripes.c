/*
 * For each stripe with overwrites, aggregation looks up the parity. It then reads the data and
 * writes new parity at the epoch of the stripe's last write. A truncated stripe gets copies of
 * its data instead. This corrects the lookup, that epoch, and the removal of the parity.
 */
#include "corrections/aggregation_private.h"

#define EXTENTS      6   /* the type of an iteration */
#define ANCHOR_WORDS 128 /* more than its anchors take */
#define PARITY_BIT   (UINT64_C(1) << 63)
#define NO_PARITY    UINT64_MAX
enum { VISIBLE = 1, SKIP_HOLES = 4 }; /* flags of an iteration */

/* The beginnings of three structures of the engine. find_parity() confirms query and stripe. */
struct query {
	uint64_t    container, iterator;
	struct name object, dkey, akey;
	uint64_t    start, length, first_epoch, last_epoch, unused[4];
	uint32_t    flags;
};

struct extent {
	uint64_t     unused[3];
	struct range range;
};

struct stripe {
	struct name object;
	uint64_t    unused_1[2];
	uint16_t    data_cells, parity_cells;
	uint32_t    cell_length;
	uint64_t    unused_2[3], iterator;
	struct name dkey;
	uint64_t    dkey_hash;
	struct name akey;
	uint64_t    record_size, number, last_write, first_write, unused_3[5];
	uint64_t    parity_start, parity_length, parity_epoch, unused_4[10];
	uint32_t    group, is_leader : 1;              /* of the stripe's parity shards */
	uint64_t    pass_first_epoch, pass_last_epoch; /* a pass does not cross a snapshot */
};

static int find_parity(struct query *q, int type, word recursive, void *anchors, void *enter,
		       void *leave, void *arg, void *dtx);

static _Atomic bool has_unknown_layout;

static bool
is_known_layout(const struct query *q, const struct stripe *s)
{
	return s->iterator == q->iterator && s->cell_length == q->length && q->flags == VISIBLE &&
	       q->start == (PARITY_BIT | s->number * q->length) &&
	       s->pass_last_epoch == q->last_epoch && s->first_write != 0 &&
	       s->first_write <= s->last_write && s->last_write <= q->last_epoch &&
	       (s->parity_epoch == NO_PARITY || s->parity_start == q->start);
}

/* Not inlined, so that clients' listings do not pay for its stack. */
__attribute__((noinline)) static int
list_extents(struct query *q, void *callback, void *arg)
{
	uint64_t anchors[ANCHOR_WORDS] = {0};

	return ORIGINAL(iterate_import, find_parity)(q, EXTENTS, false, anchors, callback, NULL,
						     arg, NULL);
}

static int
count_extent(uint64_t iterator, void *extent, int type, void *query, unsigned *count, void *actions)
{
	++*count;
	return 0;
}

/*
 * A stripe with a hole is replicated instead, and keeps its parity only for the snapshot. Other
 * extents after the parity say nothing: a rebuild leaves some that the parity already includes.
 */
static int
forget_parity_of_holes(struct query *q, struct stripe *s)
{
	unsigned all = 0, with_data = 0;
	int      rc;

	q->length      = (uint64_t)s->data_cells * s->cell_length;
	q->start       = s->number * q->length;
	q->first_epoch = s->parity_epoch + 1;
	q->last_epoch  = s->pass_first_epoch - 1;
	rc             = list_extents(q, count_extent, &all);
	if (rc != 0 || all == 0)
		return rc;
	q->flags |= SKIP_HOLES;
	rc = list_extents(q, count_extent, &with_data);
	if (with_data < all || !corrects(DEFECT_GARBAGE_AFTER_SNAPSHOT))
		s->parity_epoch = NO_PARITY;
	return rc;
}

/*
 * The engine's lookup is nested in the pass, and so ends at the last snapshot. It takes the stripe
 * for one without parity, and leaves the old parity in use. This looks the key up by its name.
 */
static int
find_before_snapshot(struct query *q, void *record_parity, struct stripe *s)
{
	const struct query nested = *q;
	int                rc;

	q->iterator = 0;
	q->object   = s->object;
	q->dkey     = s->dkey;
	q->akey     = s->akey;
	rc          = list_extents(q, record_parity, s);
	if (rc == 0 && s->parity_epoch < s->pass_first_epoch - 1)
		rc = forget_parity_of_holes(q, s);
	*q = nested;
	return rc;
}

static int
find_parity(struct query *q, int type, word recursive, void *anchors, void *enter, void *leave,
	    void *arg, void *dtx)
{
	struct stripe *s = arg;
	int rc = ORIGINAL(iterate_import, find_parity)(q, type, recursive, anchors, enter, leave,
						       arg, dtx);

	if (rc != 0 || type != EXTENTS || dtx != NULL)
		return rc; /* the module's other iterations have other arguments */
	if (earliest_safe_epoch(s) == 0 && q->iterator == 0 && q->last_epoch == UINT64_MAX)
		return rc; /* some builds search a key for extents that are newer than the pass */
	if (has_unknown_layout || earliest_safe_epoch(s) == 0 || !is_known_layout(q, s)) {
		correction_revoke(&iterate_import);
		has_unknown_layout = true;
		return 0;
	}
	if (corrects(DEFECT_PARITY_AFTER_SNAPSHOT) && s->parity_epoch == NO_PARITY &&
	    s->pass_first_epoch != 0 && s->is_leader) /* others would wait for its removal */
		rc = find_before_snapshot(q, enter, s);
	/* The stripe stays the same from its last write to the end of the pass; see aggregation.c. */
	if (corrects(DEFECT_EARLY_AGGREGATION) &&
	    (s->parity_epoch == NO_PARITY || s->parity_epoch < s->last_write))
		s->last_write = MAX(s->last_write, MIN(earliest_safe_epoch(s), q->last_epoch));
	return rc;
}

static int
subtract(uint64_t iterator, struct extent *e, int type, void *query, uint64_t *left, void *actions)
{
	*left -= e->range.length;
	return 0;
}

/* The engine also gets here if it has no copies, because a rebuild has just begun. */
static int
remove_range(uint64_t container, struct name object, void *epochs, struct name *dkey,
	     struct name *akey, struct range *range, word r6)
{
	if (!has_unknown_layout && (range->start & PARITY_BIT) != 0 &&
	    earliest_safe_epoch(dkey) != 0) {
		struct stripe *s    = container_of(dkey, struct stripe, dkey);
		uint64_t       left = (uint64_t)s->data_cells * s->cell_length;
		struct query   q    = {container, 0, object, *dkey, *akey, s->number * left, left};

		q.first_epoch = s->parity_epoch;
		q.last_epoch  = s->pass_last_epoch;
		q.flags       = VISIBLE;
		if (list_extents(&q, subtract, &left) != 0 || left != 0)
			return IN_PROGRESS;
	}
	return ORIGINAL(remove_import, remove_range)(container, object, epochs, dkey, akey, range,
						     r6);
}

struct import iterate_import = {OBJECT_MODULE, "vos_iterate", find_parity};
struct import remove_import  = {OBJECT_MODULE, "vos_obj_array_remove", remove_range};
