/*
 * Each rule is applied to all pools before the next one, so the refusal that protects the most comes
 * first. Nobody is told to drain or exclude a rank that cannot be emptied afterwards.
 */
#include "maintenance/emptying.h"

#include <stdio.h>

#include "common/advice.h"
#include "health/health_run.h"

#define BY_FORMAT "\"Replace a drive by a format\" in docs/repair.md"
#define REPEAT    "; then repeat the format"

struct emptying {
	struct health_run         *run;
	enum health_emptying_stage stage;
	const Health__Rank        *rank;
	struct rank_set            set;      /* of that rank alone; borrows its range */
	char                       text[16]; /* its number */
	struct fault              *f;
};

/* Returns whether it has refused. */
typedef bool (*rule_fn)(const struct emptying *x, const Health__Pool *pool);

static bool
is_service_rank(const struct emptying *x, const Health__Pool *pool)
{
	return rank_is_among(x->rank->rank, pool->service_ranks, pool->n_service_ranks);
}

static bool
is_disabled(const struct emptying *x, const Health__Pool *pool)
{
	return health_ranks_overlap(x->run, pool->status->disabled_ranks, &x->set);
}

/* ---- rules for any pool ---- */

static bool
has_only_service(const struct emptying *x, const Health__Pool *pool)
{
	if (pool->n_service_ranks != 1 || !is_service_rank(x, pool))
		return false;
	(void)fault_plain(x->f, -EPERM, "rank %s has the only service replica of pool %s", x->text,
			  health_pool_name(pool));
	fault_advise(x->f, ADVICE(INSPECT),
		     "copy the pool's data to another pool while the rank runs");
	fault_advise(x->f, ADVICE(DESTROY_POOL, .pool = pool->uuid),
		     "Only after that, or if the rank's storage is lost for good, delete the pool "
		     "with its data: " CMD_HARM(DESTROY_POOL,
						"dmg pool destroy --force --recursive " ARG) REPEAT,
		     pool->uuid);
	return true;
}

static bool
is_silent(const struct emptying *x, const Health__Pool *pool)
{
	if (pool->status != NULL)
		return false;
	(void)fault_plain(x->f, -EPERM, "pool %s does not say whether it needs rank %s",
			  health_pool_name(pool), x->text);
	fault_advise(x->f, ADVICE(WAIT, .pool = pool->uuid),
		     "if a rank has just stopped or the pool is new, wait a minute" REPEAT);
	fault_advise(x->f, ADVICE(INSPECT),
		     "Otherwise bring back its service ranks, as this says: " RUN_HEALTH);
	return true;
}

/* ---- rules for a pool that has answered ---- */

/* The embedded engine keeps the values of an excluded rank, and copies none. */
static bool
has_only_values(const struct emptying *x, const Health__Pool *pool)
{
	const char *name = health_pool_name(pool);

	if (!pool->status->single_copy || !is_disabled(x, pool) ||
	    !health_ranks_overlap(x->run, pool->status->unavailable_ranks, &x->set))
		return false;
	(void)fault_plain(x->f, -EPERM, "rank %s has the only copy of values of pool %s", x->text,
			  name);
	fault_advise(
	    x->f, ADVICE(INSPECT),
	    "bring the rank back, and copy the pool's data to another pool; see " NAME_HEALTH);
	fault_advise(x->f, ADVICE(DESTROY_POOL, .pool = pool->uuid),
		     "Only after that, or if the data is not needed, delete the pool "
		     "with its data: " CMD_HARM(DESTROY_POOL,
						"dmg pool destroy --force --recursive " ARG) REPEAT,
		     pool->uuid);
	return true;
}

static bool
has_last_copies(const struct emptying *x, const Health__Pool *pool)
{
	return health_erasure_risk_of(x->run, HEALTH_BY_FORMAT, pool, &x->set, x->f) >=
	       HEALTH_ERASURE_PREMATURE;
}

static bool
is_used(const struct emptying *x, const Health__Pool *pool)
{
	if (!health_pool_uses(x->run, pool->status, &x->set))
		return false;
	(void)fault_plain(x->f, -EPERM, "pool %s still uses rank %s", health_pool_name(pool),
			  x->text);
	if (health_rank_is_up(x->run, x->rank))
		fault_advise(x->f, ADVICE(DRAIN_POOL, .ranks = x->text),
			     "move its data to other ranks: " CMD(
				 "dmg system drain --ranks " OPT_ARG " --wait") REPEAT,
			     x->text);
	else
		fault_advise(x->f, ADVICE(INSPECT),
			     "take the rank out of its pools, as in step 1 of " BY_FORMAT REPEAT);
	return true;
}

/* Until the rebuild has ended, a further failure can leave the rank with the only copy. */
static bool
is_rebuilding(const struct emptying *x, const Health__Pool *pool)
{
	const Health__PoolStatus *status = pool->status;

	if (status->rebuild != HEALTH__POOL_STATUS__REBUILD__BUSY || !is_disabled(x, pool) ||
	    health_rebuild_is_delayed(x->run, pool))
		return false;
	if (status->has_unrebuilt_ranks &&
	    !health_ranks_overlap(x->run, status->unrebuilt_ranks, &x->set))
		return false;
	(void)fault_plain(x->f, -EPERM, "pool %s is still rebuilding the data of rank %s",
			  health_pool_name(pool), x->text);
	fault_advise(x->f, ADVICE(WAIT, .pool = pool->uuid), "wait for the rebuild" REPEAT);
	return true;
}

static bool
needs_vote(const struct emptying *x, const Health__Pool *pool)
{
	size_t others = 0;

	if (!is_service_rank(x, pool) || !health_rank_is_up(x->run, x->rank))
		return false;
	for (size_t i = 0; i < pool->n_service_ranks; i++) {
		const Health__Rank *rank = health_find_rank(x->run, pool->service_ranks[i]);

		others += rank != NULL && rank != x->rank && health_rank_is_up(x->run, rank);
	}
	if (others > pool->n_service_ranks / 2)
		return false;
	(void)fault_plain(x->f, -EPERM, "the service of pool %s has no majority without rank %s",
			  health_pool_name(pool), x->text);
	fault_advise(x->f, ADVICE(INSPECT),
		     "start its other service ranks, or wait until it has moved the replica; "
		     "both show in: " RUN_POOL_LIST REPEAT);
	return true;
}

/*
 * The service would keep counting on a replica that the new storage does not have
 * (DEFECT_EMPTIED_REPLICA). So would that of the embedded engine.
 */
static bool
keeps_replica(const struct emptying *x, const Health__Pool *pool)
{
	if (x->stage == HEALTH_EMPTYING_BEFORE_STOP || !is_service_rank(x, pool))
		return false;
	(void)fault_plain(x->f, -EPERM, "pool %s has not dropped its service replica on rank %s",
			  health_pool_name(pool), x->text);
	fault_advise(x->f, ADVICE(WAIT, .pool = pool->uuid),
		     "a pool does that only with exclude in self_heal, and while none of its hosts "
		     "is in a hold; repeat the format when that is so");
	return true;
}

/* A request that was admitted while the engine ran may still add the rank to the map. */
static bool
is_changing(const struct emptying *x, const Health__Pool *pool)
{
	if (x->stage == HEALTH_EMPTYING_BEFORE_STOP || !pool->is_locked)
		return false;
	(void)fault_plain(x->f, -EPERM, "another command is changing pool %s",
			  health_pool_name(pool));
	fault_advise(x->f, ADVICE(WAIT, .pool = pool->uuid), "wait for its end" REPEAT);
	return true;
}

/* An exclusion by command leaves the rank in the pool's group, where an empty engine would fail requests. */
static bool
has_not_evicted(const struct emptying *x, const Health__Pool *pool)
{
	if (x->stage != HEALTH_EMPTYING_LEAVING || pool->status->single_copy ||
	    !is_disabled(x, pool))
		return false;
	if (pool->history != NULL &&
	    health_ranks_overlap(x->run, pool->history->drained_ranks, &x->set))
		return false;
	if (str_eq(x->rank->state, "excluded") &&
	    !health_ranks_overlap(x->run, pool->status->dead_ranks, &x->set))
		return false;
	(void)fault_plain(x->f, -EPERM, "pool %s has not dropped rank %s yet",
			  health_pool_name(pool), x->text);
	fault_advise(x->f, ADVICE(WAIT, .pool = pool->uuid), "wait a minute" REPEAT);
	return true;
}

/* ---- the verdict ---- */

/* An abandoned creation or a destruction may be waiting for this very rank. */
static bool
counts(const struct emptying *x, const Health__Pool *pool)
{
	if (str_eq(pool->state, "Destroying"))
		return false;
	if (!str_eq(pool->state, "Creating") || pool->held)
		return true;
	return pool->in_progress && !health_pool_avoids(x->run, pool, &x->set);
}

/* Nobody can ask such a pool, and only a running engine says which pools it has. */
static bool
may_have_unlisted_pool(const struct emptying *x)
{
	for (size_t i = 0; i < x->run->facts->n_unlisted_pools; i++) {
		const Health__UnlistedPool *pool = x->run->facts->unlisted_pools[i];

		if (health_rank_is_up(x->run, x->rank) &&
		    !health_ranks_overlap(x->run, pool->ranks, &x->set))
			continue;
		(void)fault_plain(
		    x->f, -EPERM,
		    "rank %s may hold pool %s, which the system database does not list", x->text,
		    pool->uuid);
		fault_advise(x->f, ADVICE(INSPECT),
			     "follow the fix of POOL_UNLISTED in: " RUN_HEALTH REPEAT);
		return true;
	}
	return false;
}

static bool
refuses_rank(struct health_run *run, const Health__Rank *rank, enum health_emptying_stage stage,
	     struct fault *f)
{
	/* is_silent() comes before every rule that reads the status. */
	static const rule_fn rules[] = {
	    has_only_service, is_silent,  has_only_values, has_last_copies, is_used,
	    is_rebuilding,    needs_vote, keeps_replica,   is_changing,     has_not_evicted};
	struct rank_range range = {rank->rank, rank->rank};
	struct emptying   x     = {
		  .run = run, .stage = stage, .rank = rank, .set = {&range, 1, 1}, .f = f};

	(void)snprintf(x.text, sizeof(x.text), "%u", rank->rank);
	for (size_t k = 0; k < ARRAY_SIZE(rules); k++)
		for (size_t i = 0; i < run->facts->n_pools; i++)
			if (counts(&x, run->facts->pools[i]) && rules[k](&x, run->facts->pools[i]))
				return true;
	return stage == HEALTH_EMPTYING_BEFORE_STOP && may_have_unlisted_pool(&x);
}

static bool
refuses(struct health_run *run, const struct rank_set *ranks, enum health_emptying_stage stage,
	struct fault *f)
{
	char last[16] = "";
	bool may_join = false;

	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		(void)snprintf(last, sizeof(last), "%u", (unsigned)number);
		if (rank == NULL) {
			(void)fault_plain(f, -EPERM, "rank %s has left the system", last);
			return true;
		}
		if (refuses_rank(run, rank, stage, f))
			return true;
		may_join = may_join || !str_eq(rank->state, "adminexcluded");
	}
	if (may_join)
		return false;
	(void)fault_plain(f, -EPERM, "rank %s is administratively excluded, and could not join",
			  last);
	fault_advise(
	    f, ADVICE(CLEAR_EXCLUDE, .ranks = last),
	    "clear the exclusion: " CMD("dmg system clear-exclude --ranks " OPT_ARG) REPEAT, last);
	return true;
}

int
health_may_empty(const Health__SystemFacts *facts, const struct rank_set *ranks,
		 enum health_emptying_stage stage, struct fault *f)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};
	struct health_run                                  run;
	bool                                               is_refused;
	int                                                r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	is_refused = refuses(&run, ranks, stage, f);
	r          = health_run_finish(&run, &unused);
	return is_refused ? -EPERM : r;
}
