/*
 * Reports a pool whose ranks fail while it drains them. Its clients block, and an engine with the
 * fault "stuck drains" never excludes such a rank. The pool's answer does not say what it drains,
 * and a query for the targets can wait for the failed rank, so the leader's records tell that.
 */
#include "common/engine_faults.h"
#include "health/health_private.h"
#include "health/pool_fixes.h"

#define FIX_BRING_BACK                                                                             \
	"bring the ranks back, even for a while: boot their hosts, or if those "                   \
	"run: " RUN_START_RANKS

/* Of the running engines that can lead the pool. Only the embedded engine has none at all. */
static uint32_t
service_faults(const struct health_run *run, const Health__Pool *pool)
{
	uint32_t faults = 0;

	for (size_t i = 0; i < pool->n_service_ranks; i++) {
		const Health__Rank *rank = health_find_rank(run, pool->service_ranks[i]);

		if (rank != NULL && health_rank_is_up(run, rank))
			faults |=
			    health_engine_faults(health_rank_host(run, rank)->facts, rank->rank);
	}
	return faults;
}

/* A drain that has failed for good leaves the targets in use, and the record of it behind. */
static bool
may_be_draining(const Health__PoolStatus *status)
{
	if (status->rebuild == HEALTH__POOL_STATUS__REBUILD__FAILED)
		return status->rebuild_keeps_failing;
	return status->rebuild != HEALTH__POOL_STATUS__REBUILD__IDLE && !status->single_copy;
}

static void
find_draining(struct health_run *run, const Health__Pool *pool, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set asked = RANK_SET_INIT, out = RANK_SET_INIT;

	if (pool->history != NULL &&
	    (rank_set_parse(&asked, pool->history->drained_ranks, NULL) < 0 ||
	     rank_set_parse(&out, pool->history->excluded_ranks, NULL) < 0))
		health_note_error(run, -EBADMSG);
	if (pool->status == NULL)
		health_note_error(run,
				  rank_set_copy(ret, &asked) ?: health_ranks_remove(ret, &out));
	else if (may_be_draining(pool->status))
		health_note_error(run, rank_set_merge(&asked, &run->draining_ranks)
					   ?: health_used_among(pool->status, &asked, ret));
}

void
health_find_drained(struct health_run *run, const Health__Pool *pool, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT;

	if (pool->history == NULL)
		return;
	if (rank_set_parse(&all, pool->history->drained_ranks, NULL) < 0)
		health_note_error(run, -EBADMSG);
	health_note_error(run, health_history_drained_by_command(pool->history, ret)
				   ?: rank_set_intersect(&all, &run->maintained_ranks, ret)
				   ?: rank_set_intersect(&all, &run->moving_ranks, ret));
}

bool
health_pool_is_draining(struct health_run *run, const Health__Pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set draining = RANK_SET_INIT;

	find_draining(run, pool, &draining);
	return !rank_set_empty(&draining);
}

bool
health_drain_blocks_exclusion(struct health_run *run, const Health__Pool *pool,
			      const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set draining = RANK_SET_INIT, both = RANK_SET_INIT;

	find_draining(run, pool, &draining);
	health_note_error(run, rank_set_intersect(&draining, ranks, &both));
	return !rank_set_empty(&both) &&
	       (service_faults(run, pool) & ENGINE_FAULT_STUCK_DRAINS) != 0;
}

/* A silent host counts at once. POOL_HELD reports a hold, and one slow ping proves nothing. */
static void
find_failed(struct health_run *run, const Health__Pool *pool, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set draining = RANK_SET_INIT, doubtful = RANK_SET_INIT;

	find_draining(run, pool, &draining);
	if (rank_set_empty(&draining))
		return;
	health_doubtful_ranks(run, pool, &draining, &doubtful);
	rank_set_foreach(&draining, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank == NULL || health_rank_is_up(run, rank) ||
		    health_rank_is_held(run, rank->rank))
			continue;
		if (!rank_set_has(&doubtful, rank->rank) ||
		    health_rank_host(run, rank)->contact == HEALTH__HOST__CONTACT__UNREACHABLE)
			health_note_error(run, rank_set_add(ret, rank->rank));
	}
}

static struct health_fix
fix_for_stuck(const struct health_run *run, const struct rank_set *ranks)
{
	struct health_fix fix = FIXES(
	    STEP(START_RANKS, FIX_BRING_BACK),
	    STEP(INSPECT, "The pool's engines lack the correction of stuck drains, so no exclusion "
			  "frees it; see \"Stuck drains\" in docs/uncorrected-engines.md"));

	rank_set_foreach(ranks, number)
	{
		if (str_eq(health_find_rank(run, (uint32_t)number)->state, "adminexcluded"))
			fix.steps[0] = FIX_ADMIN_EXCLUDED.steps[0];
	}
	return fix;
}

void
health_check_failed_drain(struct health_run *run, const Health__Pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set failed = RANK_SET_INIT;
	uint32_t                                 faults;

	find_failed(run, pool, &failed);
	faults = rank_set_empty(&failed) ? 0 : service_faults(run, pool);
	if (faults == 0)
		return;
	health_add(
	    run, HEALTH_POOL_UNAVAILABLE,
	    (struct health_finding){
		.summary = "these ranks have failed or fallen silent during their drain; clients "
			   "block while they are down and the pool has not excluded them",
		.pool    = pool,
		.ranks   = &failed,
		.kind    = HEALTH_KIND_DRAIN_FAILED,
		.effect  = HEALTH_EFFECT_WITHOUT_CAUSE,
		.fix     = (faults & ENGINE_FAULT_STUCK_DRAINS) != 0
			       ? fix_for_stuck(run, &failed)
			       : FIXES(STEP(WAIT, "wait: a pool whose rd_fac allows it excludes "
						      "them by itself"),
				       STEP(INSPECT, "If it has not after five minutes, bring the "
							 "ranks back; to see why they are "
							 "down: " RUN_QUERY))});
}
