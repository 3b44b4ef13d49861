/* What rebuilds and aggregation do wrong at the epochs of snapshots. */
#include <stdlib.h>

#include "corrections/aggregation_private.h"

#define FULL_SCAN   1U
#define PATIENCE_NS (UINT64_C(600) * 1000000000)
#define HANDLE_WORD 6   /* in the engine's state of a container on a target */
#define STATE_WORDS 512 /* far more than that state takes */

static _Atomic bool is_revoked;
static size_t       container_word; /* where struct container begins */
static uint64_t     started;        /* an epoch; addresses and counts are far smaller */

/* Each user-level thread has its own value, which starts as 0. */
static void *key;
static int (*create_key)(void *destructor, void **ret);
static int (*get_value)(void *key, uint64_t *ret);
static int (*set_value)(void *key, uint64_t value);
static uint64_t (*from_ns)(uint64_t ns);
static void (*record_write)(void *container);
static void (*query_task)(void *pool, int operation, uint32_t *version, uint64_t *epoch, void *);

static const struct dependency dependencies[] = {
    {"ABT_key_create", (void *)&create_key},
    {"ABT_key_get", (void *)&get_value},
    {"ABT_key_set", (void *)&set_value},
    {"d_nsec2hlc", (void *)&from_ns},
    {"ds_cont_ec_timestamp_update", (void *)&record_write},
    {"ds_rebuild_running_query", (void *)&query_task},
    {0}};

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

/* The sources refuse to read beyond a rebuild's epoch. Clients send later writes to the new place. */
static int
fetch_snapshots(char *cache, char *container, uint64_t **list, int *n, word r5, word r6)
{
	int      rc = ORIGINAL(late_import, fetch_snapshots)(cache, container, list, n, r5, r6);
	uint32_t version = 0;
	uint64_t last    = 0;
	char    *pool    = container - UUID_SIZE; /* in the caller's record; the cache has it too */

	if (memcmp(cache + 56, pool, UUID_SIZE) != 0)
		correction_revoke(&late_import);
	else /* the sender can know the epoch before this engine */
		for (int ms = 0; rc == 0 && *n > 0 && ms < 60000; ms += 100, (void)sleep_ms(100))
			if (query_task(pool, -1, &version, &last, NULL), version == 0 || last != 0)
				break;
	while (last != 0 && *n > 0 && (*list)[*n - 1] > last)
		if (--*n == 0)
			free(TAKE_PTR(*list)); /* the caller tests the pointer */
	return rc;
}

/* The last field is probed. The others fit these kinds of values only in their known places. */
struct container *
epochs_of(void *state)
{
	struct container *c = (void *)((uint64_t *)state + container_word);

	if (!merge_versions_import.is_installed || is_revoked || c->limit < started ||
	    c->snapshots >= started || c->reports[0] >= started || c->reports[1] >= started ||
	    c->snapshot_destroyed == UINT64_MAX)
		return NULL;
	return c->snapshot_destroyed == 0 || c->snapshot_destroyed >= started ? c : NULL;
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
	uint64_t               *state = parameters->container;
	const struct container *c     = epochs_of(state);
	uint64_t                first = 0; /* of the destructions that it waits for */

	if (c == NULL || state[HANDLE_WORD] != handle || epochs->last > c->parity_complete ||
	    ((flags & FULL_SCAN) != 0 && c->snapshot_destroyed == 0)) {
		is_revoked = true;
		correction_revoke(&merge_versions_import);
	} else if (early_boundary_since(state) != 0) {
		return IN_PROGRESS;
	} else if (corrects(DEFECT_DESTROYED_SNAPSHOT) && (flags & FULL_SCAN) != 0 &&
		   c->parity_complete <= c->snapshot_destroyed) {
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

/* Has the engine write the present epoch into a blank state. */
static bool
find_epochs(void)
{
	static uint64_t state[STATE_WORDS];
	const size_t    last = offsetof(struct container, written) / sizeof(state[0]);
	size_t          at   = 0;

	record_write(state);
	while (at < ARRAY_SIZE(state) - 1 && state[at] == 0)
		at++;
	container_word = at > last ? at - last : 0;
	started        = state[at];
	return started != 0 && container_word > HANDLE_WORD && prepare();
}

struct import list_import = {OBJECT_MODULE, "dsc_obj_list_obj", list_object,     dependencies,
			     prepare,       IN_PROGRESS,        "DER_INPROGRESS"};
struct import late_import = {OBJECT_MODULE, "ds_cont_fetch_snaps", fetch_snapshots, dependencies};
struct import merge_versions_import = {"libcont.so", "vos_aggregate", merge_versions,  dependencies,
				       find_epochs,  IN_PROGRESS,     "DER_INPROGRESS"};
