/*
 * Erasure-code aggregation skips a container without a client's write since its last pass, so it must
 * be told what a rebuild has written and a restart has made it forget. And a rebuilt shard is right only
 * from the rebuild's end on: it lacks overwritten versions, and its extents can have later epochs.
 */
#include "corrections/aggregation_private.h"

#define STATE_SIZE 1024 /* more than the engine's state of a pass, which contains the stripe */
#define BUCKET(c)  (&by_container[(uintptr_t)(c) % ARRAY_SIZE(by_container)])

typedef int pass_fn(void *container, uint64_t *range, word flags, struct parameters *parameters,
		    word r5, word r6);

/* One for each container of the target, on the stack of the thread that aggregates it. */
struct aggregator {
	const void              *container;
	const struct parameters *parameters;
	pass_fn                 *pass;
	uint64_t                 safe_epoch;
	bool                     must_scan;
	uint64_t sound_boundary, reached;  /* before the last rebuilds; by the passes since */
	LIST_ENTRY(aggregator) link, peer; /* among all; in its bucket */
};

static void (*record_write)(void *container);
static uint64_t (*from_ns)(uint64_t ns);
static uint32_t (*lag_s)(void); /* of a pass behind the clock */

static PER_TARGET          LIST_HEAD(, aggregator) aggregators, by_container[1021]; /* a prime */
static PER_TARGET uint64_t rebuild_epoch; /* of any pool */

/*
 * A drained rank stops counting for the boundary, which can then pass the overwrites that it has
 * handed on. Until the boundary has passed the rebuild too, this returns the earlier one, and else 0.
 */
uint64_t
early_boundary_since(void *state)
{
	const struct container *c = epochs_of(state);

	for (struct aggregator *a = LIST_FIRST(BUCKET(state)); a && c; a = LIST_NEXT(a, peer))
		if (a->container == state && c->parity_complete > a->sound_boundary)
			return c->parity_complete < a->safe_epoch ? a->sound_boundary : 0;
	return 0;
}

/* After a short rebuild, a pass could end before the safe epoch and report the parity as complete. */
static int
run_pass(void *container, uint64_t *range, word flags, struct parameters *parameters, word r5,
	 word r6)
{
	struct aggregator *a     = LIST_FIRST(BUCKET(container));
	struct container  *c     = epochs_of(container);
	uint64_t           since = early_boundary_since(container);
	int                rc;

	while (a->parameters != parameters)
		a = LIST_NEXT(a, peer);
	if (since != 0 && c->scanned > MAX(since, a->reached) && c->scanned <= c->parity_complete) {
		c->scanned = MAX(since, a->reached); /* a new map has set it to the boundary */
		return IN_PROGRESS;
	}
	if (corrects(DEFECT_EARLY_AGGREGATION) &&
	    now() < a->safe_epoch + from_ns(lag_s() * UINT64_C(1000000000)))
		return IN_PROGRESS;
	if (a->must_scan)
		record_write(container);
	a->must_scan = false;
	rc         = a->pass(container, range, flags, parameters, r5, r6); /* up to one snapshot */
	a->reached = rc == 0 && c != NULL ? MIN(c->scanned, range[1]) : a->reached;
	return rc;
}

/* Runs until the container stops on this target. A rebuild may have ended just before its start. */
static word
aggregate(void *container, pass_fn *pass, struct parameters *p, word r4, word r5, word r6)
{
	struct aggregator self = {container, p, pass, now(), corrects(DEFECT_PARITY_AFTER_RESTART)};
	word              rc;

	if (p->container != container) {
		correction_revoke(&aggregation_import);
		return ORIGINAL(aggregation_import, aggregate)(container, pass, p, r4, r5, r6);
	}
	LIST_INSERT_HEAD(&aggregators, &self, link);
	LIST_INSERT_HEAD(BUCKET(container), &self, peer);
	rc = ORIGINAL(aggregation_import, aggregate)(container, run_pass, p, r4, r5, r6);
	LIST_REMOVE(&self, peer);
	LIST_REMOVE(&self, link);
	return rc;
}

/* A rebuild of any kind looks its pool up on each target, when it begins and when it has ended. */
static void *
look_up_for_rebuild(const unsigned char *pool, word r2, word r3, word r4, word r5, word r6)
{
	rebuild_epoch = now();
	for (struct aggregator *a = LIST_FIRST(&aggregators); a; a = LIST_NEXT(a, link)) {
		const struct container *c        = epochs_of(a->parameters->container);
		uint64_t                boundary = c != NULL ? c->parity_complete : 0;

		if (memcmp(a->parameters->state, pool, UUID_SIZE) != 0 &&
		    memcmp(a->parameters->state, (char[UUID_SIZE]){0}, UUID_SIZE) != 0)
			continue;
		if (corrects(DEFECT_LAGGING_DRAIN) &&
		    (a->sound_boundary == 0 || boundary >= a->safe_epoch))
			a->sound_boundary = MAX(boundary, 1);
		a->safe_epoch = rebuild_epoch;
		a->reached    = 0;
		a->must_scan |= corrects(DEFECT_OVERLOOKED_WRITES);
	}
	return ORIGINAL(rebuild_import, look_up_for_rebuild)(pool, r2, r3, r4, r5, r6);
}

/* A pass also skips each key without a recent write. */
static word
last_write(void *key, word type, uint64_t *ret, word standalone, word r5, word r6)
{
	word rc = ORIGINAL(last_write_import, last_write)(key, type, ret, standalone, r5, r6);

	*ret = MAX(*ret, rebuild_epoch);
	return rc;
}

uint64_t
earliest_safe_epoch(const void *stripe)
{
	for (const struct aggregator *a = LIST_FIRST(&aggregators); a; a = LIST_NEXT(a, link))
		if ((uintptr_t)stripe - (uintptr_t)a->parameters->state < STATE_SIZE)
			return a->safe_epoch;
	return 0;
}

static const struct dependency dependencies[] = {
    {"ds_cont_ec_timestamp_update", (void *)&record_write},
    {"d_nsec2hlc", (void *)&from_ns},
    {"vos_get_agg_gap", (void *)&lag_s},
    {0}};

struct import aggregation_import = {OBJECT_MODULE, "cont_aggregate_interval", aggregate,
				    dependencies,  .error = IN_PROGRESS,      "DER_INPROGRESS"};
struct import rebuild_import     = {"librebuild.so", "ds_pool_child_lookup", look_up_for_rebuild};
struct import last_write_import  = {"libvos_srv.so", "vos_ilog_last_update", last_write};
