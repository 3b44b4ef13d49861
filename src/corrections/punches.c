/*
 * A rebuild copies each snapshot in turn. If a key or its object was punched later, as by a truncation
 * or a removal, the first batch of the key says so, and the rebuild must repeat the punch. It fails
 * at that for a replicated array, and drops the whole batch of an erasure-coded object.
 */
#include "corrections/batch_private.h"

#define BATCH_CAPACITY    16
#define FIRST_CODED_CLASS 32
#define USERS_OF_BATCHES                                                                           \
	(ENGINE_FAULT_WRONG_BLOCKS | ENGINE_FAULT_FAILING_REBUILDS |                               \
	 ENGINE_FAULT_UNDONE_TRUNCATIONS)

enum { CODED, REPLICATED };

/* The beginning of the argument of the rebuild's receiver. */
struct rebuild {
	uint64_t unused_1[2];
	uint32_t unused_2, redundancy, unused_3[2];
	uint16_t data_cells, parity_cells;
};

struct listing {
	struct receiver receiver;
	bool            is_coded;
	uint64_t        dkey_hash, dkey_punched; /* of the previous batch */
};

static bool
is_known_layout(const struct listing *l, const struct batch *b)
{
	const struct rebuild *r = l->receiver.arg;

	if (b->capacity != BATCH_CAPACITY)
		return false;
	return !l->is_coded || (r->redundancy == CODED && r->data_cells >= 2 &&
				r->parity_cells >= 1 && r->parity_cells <= 3);
}

/*
 * Batches are applied in any order. If an old one came before its punch, a new write would continue
 * the old incarnation of the key, and the punch would hide it. So each batch brings the punch.
 */
static void
carry_punch(struct listing *l, struct batch *b)
{
	if (b->dkey_punched == 0 && b->dkey_hash == l->dkey_hash)
		b->dkey_punched = l->dkey_punched;
	l->dkey_hash    = b->dkey_hash;
	l->dkey_punched = b->dkey_punched;
}

/*
 * An array has no akeys. Its listing invents one, with the punch of the dkey, and the store refuses
 * to punch that. Returns whether a real punch of an akey is left.
 */
static bool
drop_implied_punches(struct batch *b)
{
	bool is_left = false;

	for (int i = 0; i <= b->last; i++) {
		if (b->akey_punched[i] == b->dkey_punched)
			b->akey_punched[i] = 0;
		is_left |= b->akey_punched[i] != 0;
	}
	return is_left;
}

/* The receiver accepts a batch of nothing but punches only for a replicated object. */
static int
pass_punches(const struct receiver *r, const struct batch *b)
{
	struct rebuild *rebuild      = r->arg;
	struct batch    punches      = *b;
	struct value    nothing      = {0};
	uint64_t        akey_punched = 0;
	uint64_t        no_buffer[2] = {0};
	int             rc;

	punches.last         = 0;
	punches.values       = &nothing;
	punches.akey_punched = &akey_punched;
	punches.buffers      = &no_buffer;
	punches.version      = 0; /* so that no later batch is merged into it */

	rebuild->redundancy = REPLICATED;
	rc                  = r->take(&punches, rebuild);
	rebuild->redundancy = CODED;
	return rc;
}

/* The rebuild starts the latest batch first, so the punches follow their extents. */
static int
pass_coded(const struct receiver *r, const struct batch *b)
{
	struct batch extents = *b;
	int          rc;

	extents.object_punched = 0;
	extents.dkey_punched   = 0;
	rc                     = pass_with_single_holes(r, &extents);
	if (rc != 0 || (b->object_punched == 0 && b->dkey_punched == 0))
		return rc;
	return pass_punches(r, b);
}

static int
take_batch(struct batch *b, void *arg)
{
	struct listing        *l = arg;
	const struct receiver *r = &l->receiver;
	bool                   has_akey_punch;

	if (!is_known_layout(l, b)) {
		correction_revoke(USERS_OF_BATCHES);
		return r->take(b, r->arg);
	}
	carry_punch(l, b);
	has_akey_punch = drop_implied_punches(b);
	if (!l->is_coded || has_akey_punch)
		return r->take(b, r->arg);
	return pass_coded(r, b);
}

static int
unpack(struct name object, void *keys, int n_keys, void *data, void *checksums,
       int (*take)(struct batch *, void *), void *arg)
{
	struct listing l = {.receiver = {take, arg},
			    .is_coded = (uint8_t)(object.words[1] >> 48) >= FIRST_CODED_CLASS};

	return ORIGINAL(unpack_import, unpack)(object, keys, n_keys, data, checksums, take_batch,
					       &l);
}

struct import unpack_import = {OBJECT_MODULE, "dc_obj_enum_unpack", unpack};

const struct correction correction_failing_rebuilds = {
    .fault   = ENGINE_FAULT_FAILING_REBUILDS,
    .imports = (struct import *const[]){&unpack_import, NULL},
};
