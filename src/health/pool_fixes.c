/* Chooses the fix for ranks that a pool lacks, by the reason for their absence. */
#include "health/pool_fixes.h"

#include "health/pool_check_private.h"

/* Only the end of a drain or of a degraded stop reintegrates ranks; that of a hold does not. */
struct health_fix
health_fix_for_maintained(const struct pool_check *c, const struct rank_set *ranks)
{
	if (!health_ranks_within(ranks, &c->loss.disabled) ||
	    !health_ranks_within(ranks, &c->run->held_ranks))
		return FIX_EXIT;
	if (c->pool->status->single_copy)
		return FIX(
		    EXIT_MAINTENANCE,
		    "afterwards: " RUN_MAINTENANCE_EXIT_RANK_HOSTS
		    "; then, because the pool has excluded the ranks: " RUN_POOL_REINTEGRATE_RANKS);
	return FIX(EXIT_MAINTENANCE, "afterwards: " RUN_MAINTENANCE_EXIT_RANK_HOSTS
				     "; the pool has excluded the ranks, and " NAME_HEALTH
				     " then names their reintegration");
}

/* No exclusion is advised while a member is down, since that member may have the other copies. */
struct health_fix
health_fix_for_non_members(const struct pool_check *c, const struct rank_set *ranks)
{
	struct health_fix fix =
	    FIX(START_SERVER, "these ranks are not members: start the servers that had them",
		.hosts = "?");

	if (c->loss.service_has_quorum && health_ranks_within(ranks, &c->loss.down) &&
	    health_are_not_members(c, &c->loss.down))
		fix.steps[1] = (struct health_step)STEP(
		    EXCLUDE_RANKS, "Only if their storage is lost for good, which loses the data "
				   "of {pool} that only they had: " HARM_POOL_EXCLUDE_RANKS);
	else if (health_ranks_within(ranks, &c->loss.disabled) && c->pool->status->single_copy)
		fix.steps[1] = (struct health_step)STEP(
		    INSPECT,
		    "If their storage is lost for good, move the remaining values to a new pool");
	return fix;
}

/* A start does nothing for a rank that is recorded as joined, and fails for an excluded or wiped one. */
struct health_fix
health_fix_for_down(const struct pool_check *c, const struct rank_set *down)
{
	size_t unreachable = 0, cut_off = 0;

	if (health_are_maintained(c, down))
		return FIX_EXIT;
	if (health_are_not_members(c, down))
		return health_fix_for_non_members(c, down);
	rank_set_foreach(down, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || str_eq(rank->state, "joined") ||
		    str_eq(rank->state, "adminexcluded") ||
		    health_rank_lacks_engine(c->run, rank) ||
		    rank_set_has(&c->run->maintained_ranks, rank->rank))
			return FIX_RANKS;
		unreachable +=
		    health_rank_host(c->run, rank)->contact == HEALTH__HOST__CONTACT__UNREACHABLE;
		cut_off += health_rank_is_cut_off(c->run, rank);
	}
	if (cut_off > 0)
		return cut_off == rank_set_count(down) ? FIX(INSPECT, HEALTH_FIX_FABRIC)
						       : FIX_RANKS;
	return FIX(START_RANKS,
		   unreachable > 0 ? "once their servers run: " START_TEXT : START_TEXT);
}
