/* Checks a pool's service: its quorum, and the server of its leader. */
#include <stdio.h>

#include "health/pool_check_private.h"

bool
health_check_pool_service(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set failed = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE];
	bool                                     has_quorum;

	health_find_failed(c, &c->loss.service_down, &failed);
	if (rank_set_empty(&failed))
		return true;
	has_quorum = rank_set_count(&failed) < (c->pool->n_service_ranks + 1) / 2;
	(void)snprintf(summary, sizeof(summary), "%zu of %zu pool service replicas are down%s",
		       rank_set_count(&failed), c->pool->n_service_ranks,
		       has_quorum ? "" : ", so the service has no quorum");
	/* Otherwise POOL_HELD reports these ranks, with the others that the pool waits for. */
	if (!has_quorum || !health_are_held(c, &failed))
		health_pool_report(
		    c, has_quorum ? HEALTH_POOL_DEGRADED : health_outage_check(c, &failed),
		    KIND(SERVICE_DOWN), summary, &failed, health_fix_for_down(c, &failed));
	return has_quorum;
}

static bool
is_timed_out(const Health__Host *host)
{
	return host->contact == HEALTH__HOST__CONTACT__UNREACHABLE &&
	       host->failure == HEALTH__HOST__FAILURE__TIMED_OUT;
}

/*
 * The engine that leads a pool has its server check each new client, and waits for that without a
 * limit. The pool then answers nobody, so any of its service ranks may be the leader.
 */
void
health_check_pool_leader(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set hung   = RANK_SET_INIT;
	const Health__PoolStatus                *status = c->pool->status;

	if (status != NULL && (status->single_copy || !status->has_leader))
		return;
	rank_set_foreach(&c->loss.service_down, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank != NULL && str_eq(rank->state, "joined") &&
		    (status != NULL ? status->leader == rank->rank : !c->pool->not_asked) &&
		    !rank_set_has(&c->run->maintained_ranks, rank->rank) &&
		    is_timed_out(health_rank_host(c->run, rank)))
			health_note_error(c->run, rank_set_add(&hung, rank->rank));
	}
	if (rank_set_empty(&hung))
		return;
	health_pool_report(
	    c, HEALTH_POOL_UNAVAILABLE, KIND(LEADER_HUNG),
	    status != NULL
		? "the server of the pool's leader does not answer; while it hangs, "
		  "no new client can connect"
		: "neither the pool nor the servers of these service ranks answer; while "
		  "the server of its leader hangs, no new client can connect",
	    &hung,
	    FIXES(STEP(INSPECT, "check the hosts {rank_hosts} and their network"),
		  STEP(RESTART_SERVER, "If only the server hangs, " HEALTH_FIX_RESTART)));
}
