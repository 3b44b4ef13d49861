/*
 * A rebuild copies each snapshot in turn. If a key or its object was punched later, as by a truncation
 * or a removal, the first batch of the key says so, and the rebuild must repeat the punch. It fails
 * at that for a replicated array, and drops the whole batch of an erasure-coded object.
 */
#include "corrections/batch_private.h"

enum { BATCH_CAPACITY = 16, FIRST_CODED_CLASS = 32 };
enum { CODED, REPLICATED };
enum { DKEY = 2, AKEY = 3, DKEY_PUNCH = 6, AKEY_PUNCH = 7, OBJECT_PUNCH = 8 }; /* in a listing */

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
	rc                  = deliver(r, &punches);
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
take_batch(struct batch *b, void *arg, word r3, word r4, word r5, word r6)
{
	struct listing        *l = arg;
	const struct receiver *r = &l->receiver;
	bool                   is_punched;

	l->receiver = (struct receiver){r->take, r->arg, r3, r4, r5, r6};
	if (!is_known_layout(l, b)) {
		correction_revoke(&unpack_import);
		return deliver(r, b);
	}
	if (corrects(l->is_coded ? DEFECT_DROPPED_BATCH : DEFECT_FAILING_REBUILD)) {
		carry_punch(l, b);
		is_punched = drop_implied_punches(b);
	} else { /* without a punch of the dkey, nothing is dropped */
		is_punched = (b->object_punched | b->dkey_punched) != 0 || drop_implied_punches(b);
	}
	return l->is_coded && !is_punched ? pass_coded(r, b) : deliver(r, b);
}

static int
unpack(struct name object, void *keys, word n_keys, void *data, void *checksums, take_fn *take,
       void *arg)
{
	struct listing l = {.receiver = {take, arg},
			    .is_coded = (uint8_t)(object.words[1] >> 48) >= FIRST_CODED_CLASS};

	return ORIGINAL(unpack_import, unpack)(object, keys, n_keys, data, checksums, take_batch,
					       &l);
}

static int
check_batch(struct batch *b, void *ret, word r3, word r4, word r5, word r6)
{
	*(bool *)ret = b->capacity == BATCH_CAPACITY && b->object_punched == 11 &&
		       b->dkey_punched == 13 && b->akey_punched[0] == 15;
	return 0;
}

/* Unpacks a listing with a punch at each level. */
static bool
probe(void)
{
	uint64_t keys[][2] = {
	    {8, OBJECT_PUNCH}, {8, DKEY}, {8, DKEY_PUNCH}, {8, AKEY}, {8, AKEY_PUNCH}};
	uint64_t data[]   = {11, 12, 13, 14, 15};
	word     buffer[] = {(word)data, sizeof(data), sizeof(data)}, buffers[] = {1, (word)buffer};
	bool     fits = false;

	return ORIGINAL(unpack_import, unpack)((struct name){0}, keys, 5, buffers, NULL,
					       check_batch, &fits) == 0 &&
	       fits;
}

struct import unpack_import = {OBJECT_MODULE, "dc_obj_enum_unpack", unpack, NULL, probe};
