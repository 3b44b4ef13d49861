/* Two ways in which the engine mixes the versions of a stripe from before and after a snapshot. */
#include "corrections/aggregation_private.h"
#include "corrections/batch_private.h"

#define FULL_SCAN   1U
#define PATIENCE_NS (UINT64_C(600) * 1000000000)

/* The beginning of the engine's state of a container on a target. */
struct container {
	uint64_t unused_1[6], handle, unused_2[28];
	uint64_t snapshot_destroyed, unused_3[6]; /* when the latest was */
	uint64_t parity_complete;                 /* on all targets, up to this epoch */
};

/* Each user-level thread has its own value, which starts as 0. */
static void *key;
static int (*create_key)(void *destructor, void **ret);
static int (*get_value)(void *key, uint64_t *ret);
static int (*set_value)(void *key, uint64_t value);
static uint64_t (*from_ns)(uint64_t ns);

static const struct dependency dependencies[] = {
    {"ABT_key_create", (void *)&create_key},
    {"ABT_key_get", (void *)&get_value},
    {"ABT_key_set", (void *)&set_value},
    {"d_nsec2hlc", (void *)&from_ns},
    {0},
};

/*
 * A rebuild lists the epochs up to each snapshot, beginning with that of the one before. An extent of
 * that very epoch is copied twice, the second time with newer bytes.
 */
static int
list_object(uint64_t object, struct epochs *epochs, void *a, void *b, void *c, void *d, void *e,
	    void *f, void *g, void *h, void *i, void *j)
{
	uint64_t listed_to = 0;

	(void)get_value(key, &listed_to); /* fails only outside of a user-level thread */
	if (listed_to != 0 && epochs->first == listed_to && epochs->first < epochs->last)
		epochs->first++;
	(void)set_value(key, epochs->last); /* without memory, the next range stays as it is */
	return ORIGINAL(list_import, list_object)(object, epochs, a, b, c, d, e, f, g, h, i, j);
}

/*
 * A truncated stripe keeps its parity for a snapshot. Once that is destroyed, erasure-code aggregation
 * must remove the parity first, or the store merges it with newer parity, which undoes the truncation.
 * The wait has a limit, so that a stream of destroyed snapshots cannot keep all space in use.
 */
static int
merge_versions(uint64_t handle, struct epochs *epochs, void *yield, struct parameters *parameters,
	       word flags, word r6)
{
	const struct container *c     = parameters->container;
	uint64_t                first = 0; /* of the destructions that it waits for */

	if (c->handle != handle || epochs->last > c->parity_complete) {
		correction_revoke(&merge_versions_import);
	} else if ((flags & FULL_SCAN) != 0 && c->parity_complete <= c->snapshot_destroyed) {
		(void)get_value(key, &first);
		first = first ?: c->snapshot_destroyed;
		(void)set_value(key, first); /* without memory, the wait has no limit */
		if (c->parity_complete <= first + from_ns(PATIENCE_NS))
			return IN_PROGRESS;
	} else {
		(void)set_value(key, 0);
	}
	return ORIGINAL(merge_versions_import, merge_versions)(handle, epochs, yield, parameters,
							       flags, r6);
}

static bool
prepare(void)
{
	return key != NULL || create_key(NULL, &key) == 0;
}

struct import list_import = {OBJECT_MODULE, "dsc_obj_list_obj", list_object,     dependencies,
			     prepare,       IN_PROGRESS,        "DER_INPROGRESS"};
struct import merge_versions_import = {"libcont.so", "vos_aggregate", merge_versions,  dependencies,
				       prepare,      IN_PROGRESS,     "DER_INPROGRESS"};
