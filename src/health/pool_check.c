/* What the checks of one pool share: how they report, and how they classify ranks that are down. */
#include "health/pool_check_private.h"

void
health_pool_add(const struct pool_check *c, enum health_check check, struct health_finding finding)
{
	finding.pool = c->pool;
	if (finding.kind == KIND(TARGETS_OUT))
		finding.object = c->targets_out;
	health_add(c->run, check, finding);
}

void
health_pool_report(const struct pool_check *c, enum health_check check, enum health_kind kind,
		   const char *summary, const struct rank_set *ranks, struct health_fix fix)
{
	health_pool_add(
	    c, check,
	    (struct health_finding){.summary = summary, .fix = fix, .ranks = ranks, .kind = kind});
}

bool
health_are_maintained(const struct pool_check *c, const struct rank_set *ranks)
{
	return !rank_set_empty(ranks) && health_ranks_within(ranks, &c->run->maintained_ranks);
}

bool
health_are_held(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, rank)
	{
		if (!health_rank_is_held(c->run, (uint32_t)rank))
			return false;
	}
	return true;
}

/* A rebuilt database lacks the ranks that have not joined it, so they have no lines of their own. */
bool
health_are_not_members(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, number)
	{
		if (health_find_rank(c->run, (uint32_t)number) != NULL)
			return false;
	}
	return !rank_set_empty(ranks);
}

bool
health_are_admin_excluded(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || !str_eq(rank->state, "adminexcluded"))
			return false;
	}
	return !rank_set_empty(ranks);
}

/* Whether the pool is unavailable only because of a hold, and has all its data when that ends. */
static bool
is_outage_planned(const struct pool_check *c, const struct rank_set *down)
{
	const Health__PoolStatus *status = c->pool->status;

	if (rank_set_empty(down) || !health_are_held(c, down))
		return false;
	if (!health_are_held(c, &c->loss.down) || !health_are_held(c, &c->loss.service_down))
		return false; /* other ranks have failed */
	if (!rank_set_empty(&c->loss.no_shard))
		return false;
	if (status != NULL && status->single_copy &&
	    health_ranks_overlap(c->run, status->disabled_ranks, down))
		return false; /* the end of the hold does not bring those back */
	if (status != NULL)
		return status->single_copy || !status->degraded;
	return c->pool->history == NULL || !c->pool->history->degraded;
}

enum health_check
health_outage_check(const struct pool_check *c, const struct rank_set *down)
{
	return is_outage_planned(c, down) ? HEALTH_POOL_HELD : HEALTH_POOL_UNAVAILABLE;
}

void
health_find_failed(const struct pool_check *c, const struct rank_set *down, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set doubtful = RANK_SET_INIT;

	health_doubtful_ranks(c->run, c->pool, down, &doubtful);
	health_note_error(c->run, rank_set_copy(ret, down) ?: health_ranks_remove(ret, &doubtful));
}
