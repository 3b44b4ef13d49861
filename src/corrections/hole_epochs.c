/*
 * A rebuild writes all holes of a key with the epoch of the latest. In an erasure-coded key, an old
 * hole then hides the full stripes that were written over it. So the rebuild gets each hole in a
 * batch of its own, which it cannot merge with another.
 */
#include <stdlib.h>

#include "corrections/wrong_blocks_private.h"

#define NO_MEMORY         (-1009) /* DER_NOMEM */
#define ARRAY_VALUE       2
#define FIRST_CODED_CLASS 32
#define BATCH_CAPACITY    16

/* daos_iod_t and daos_recx_t of libdaos. */
struct range {
	uint64_t start, length;
};

struct value {
	struct name   akey;
	uint32_t      type;
	uint64_t      record_size; /* 0 for holes */
	uint64_t      flags;
	uint32_t      count;
	struct range *ranges;
};

/* The engine's list of a key's values. Each array has an entry for each value. */
struct batch {
	struct name   object, dkey;
	uint64_t      dkey_hash;
	struct value *values;
	uint64_t      checksums[3];
	uint64_t     *akey_punched, *latest_epoch, **epochs;
	int           capacity, last;
	int          *unused;
	uint64_t      object_punched, dkey_punched;
	uint64_t (*buffers)[2];
	uint32_t version, type;
};

struct receiver {
	int (*take)(struct batch *batch, void *arg);
	void *arg;
};

static PER_TARGET const struct name *unmergeable;

static bool
are_equal(const struct name *a, const struct name *b)
{
	return b != unmergeable && ORIGINAL(compare_import, are_equal)(a, b);
}

static bool
is_holes(const struct value *v)
{
	return v->type == ARRAY_VALUE && v->record_size == 0 && v->count > 0;
}

static bool
needs_split(const struct batch *b)
{
	bool has_holes = false;

	if (b->capacity != BATCH_CAPACITY) {
		warn_of_layout();
		return false;
	}
	for (int i = 0; i <= b->last; i++) {
		if (b->akey_punched[i] != 0)
			return false;
		has_holes |= is_holes(&b->values[i]);
	}
	return has_holes && b->object_punched == 0 && b->dkey_punched == 0;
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
		rc                = r->take(&part, r->arg);
		unmergeable       = NULL;
	}
	free(hole.ranges);
	free(epochs);
	return rc;
}

static int
split_batch(struct batch *b, void *arg)
{
	const struct receiver *r  = arg;
	int                    rc = 0;

	if (!needs_split(b))
		return r->take(b, r->arg);
	for (int i = 0; rc == 0 && i <= b->last; i++) {
		struct batch part = *b;

		part.last = 0;
		part.values += i;
		part.latest_epoch += i;
		part.epochs += i;
		part.buffers += i;
		if (!is_holes(part.values))
			rc = r->take(&part, r->arg);
		else
			for (uint32_t k = 0; rc == 0 && k < part.values->count; k++)
				rc = pass_hole(r, part, k);
	}
	return rc;
}

static int
unpack(struct name object, void *keys, int n_keys, void *data, void *checksums,
       int (*take)(struct batch *, void *), void *arg)
{
	struct receiver r        = {take, arg};
	bool            is_coded = (uint8_t)(object.words[1] >> 48) >= FIRST_CODED_CLASS;

	return ORIGINAL(unpack_import, unpack)(object, keys, n_keys, data, checksums,
					       is_coded ? split_batch : take, is_coded ? &r : arg);
}

struct import unpack_import  = {OBJECT_MODULE, "dc_obj_enum_unpack", unpack};
struct import compare_import = {OBJECT_MODULE, "daos_iov_cmp", are_equal};
