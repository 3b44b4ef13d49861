/*
 * A rebuild writes all holes of a key with the epoch of the latest. In an erasure-coded key, an old
 * hole then hides the full stripes that were written over it. So the rebuild gets each hole in a
 * batch of its own, which it cannot merge with another.
 */
#include <stdlib.h>

#include "corrections/batch_private.h"

#define NO_MEMORY (-1009) /* DER_NOMEM */

static PER_TARGET const struct name *unmergeable;

static word
are_equal(const struct name *a, const struct name *b, word r3, word r4, word r5, word r6)
{
	return b != unmergeable ? ORIGINAL(compare_import, are_equal)(a, b, r3, r4, r5, r6) : 0;
}

static bool
is_holes(const struct value *v)
{
	return v->type == ARRAY_VALUE && v->record_size == 0 && v->count > 0;
}

static bool
has_holes(const struct batch *b)
{
	for (int i = 0; i <= b->last; i++)
		if (is_holes(&b->values[i]))
			return true;
	return false;
}

/* `part` has one value. The receiver may replace its arrays, so they are on the heap. */
static int
pass_hole(const struct receiver *r, struct batch part, uint32_t index)
{
	struct value hole   = *part.values;
	uint64_t    *epochs = malloc(sizeof(*epochs));
	int          rc     = NO_MEMORY;

	hole.count  = 1;
	hole.ranges = malloc(sizeof(*hole.ranges));
	if (epochs != NULL && hole.ranges != NULL) {
		*hole.ranges      = part.values->ranges[index];
		part.latest_epoch = &part.epochs[0][index];
		*epochs           = *part.latest_epoch;
		part.values       = &hole;
		part.epochs       = &epochs;
		unmergeable       = &part.dkey; /* the receiver compares it before it can yield */
		rc                = deliver(r, &part);
		unmergeable       = NULL;
	}
	free(hole.ranges);
	free(epochs);
	return rc;
}

int
pass_with_single_holes(const struct receiver *r, struct batch *b)
{
	int rc = 0;

	if (!corrects(DEFECT_HOLE_EPOCHS) || !has_holes(b))
		return deliver(r, b);
	for (int i = 0; rc == 0 && i <= b->last; i++) {
		struct batch part = *b;

		part.last = 0;
		part.values += i;
		part.latest_epoch += i;
		part.epochs += i;
		part.buffers += i;
		if (!is_holes(part.values))
			rc = deliver(r, &part);
		else
			for (uint32_t k = 0; rc == 0 && k < part.values->count; k++)
				rc = pass_hole(r, part, k);
	}
	return rc;
}

static bool
probe(void)
{
	const struct name a = {{(word) "a", 1, 1}}, b = {{(word) "b", 1, 1}};

	return (uint8_t)are_equal(&a, &a, 0, 0, 0, 0) == 1 &&
	       (uint8_t)are_equal(&a, &b, 0, 0, 0, 0) == 0;
}

struct import compare_import = {OBJECT_MODULE, "daos_iov_cmp", are_equal,  NULL,
				probe,         NO_MEMORY,      "DER_NOMEM"};
