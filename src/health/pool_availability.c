/* Reports a pool that cannot serve all its data, because too many of its ranks have failed. */
#include <stdio.h>

#include "health/pool_check_private.h"
#include "health/pool_fixes.h"

static bool
exceeds_redundancy(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set failed  = RANK_SET_INIT;
	struct health_pool_loss                  certain = c->loss;

	if (!health_exceeds_redundancy(c->pool, &c->loss))
		return false;
	health_find_failed(c, &c->loss.down, &failed);
	if (health_ranks_within(&c->loss.down, &failed))
		return true;
	health_note_error(c->run, rank_set_merge(&failed, &c->loss.unrebuilt));
	certain.failed_domains = health_domains_of(c->run, c->pool, &failed);
	return health_exceeds_redundancy(c->pool, &certain);
}

static void
report_values(const struct pool_check *c, const char *ranks_text, const char *summary,
	      struct health_fix fix)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	if (rank_set_parse(&ranks, ranks_text, NULL) < 0)
		health_note_error(c->run, -EBADMSG);
	else if (health_are_maintained(c, &ranks))
		health_pool_report(c, health_outage_check(c, &ranks), KIND(VALUES_UNREADABLE),
				   summary, &ranks, health_fix_for_maintained(c, &ranks));
	else if (health_are_not_members(c, &ranks))
		health_pool_report(c, HEALTH_POOL_UNAVAILABLE, KIND(VALUES_UNREADABLE), summary,
				   &ranks, health_fix_for_non_members(c, &ranks));
	else if (!rank_set_empty(&ranks))
		health_pool_report(c, HEALTH_POOL_UNAVAILABLE, KIND(VALUES_UNREADABLE), summary,
				   &ranks, fix);
}

/* A query excludes the targets of an empty rank. If they are in use again, the loss was accepted. */
static void
report_lost_values(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set lost = RANK_SET_INIT, empty = RANK_SET_INIT,
						 accepted = RANK_SET_INIT;
	int r = rank_set_parse(&lost, c->pool->status->lost_ranks, NULL) < 0 ? -EBADMSG : 0;

	rank_set_foreach(&lost, rank)
	{
		bool disabled = rank_set_has(&c->loss.disabled, (uint32_t)rank);

		if (r == 0)
			r = rank_set_add(disabled ? &empty : &accepted, (uint32_t)rank);
	}
	if (r < 0)
		health_note_error(c->run, r);
	if (!rank_set_empty(&empty))
		health_pool_report(
		    c, HEALTH_POOL_UNAVAILABLE, KIND(VALUES_LOST), "values on these ranks are lost",
		    &empty,
		    FIXES(STEP(MOUNT_STORAGE, "bring back the newest storage of the ranks"),
			  STEP(REINTEGRATE, "Only if it is lost for good, accept the "
					    "loss in {pool}: " HARM_POOL_REINTEGRATE)));
	if (!rank_set_empty(&accepted))
		health_pool_report(
		    c, HEALTH_POOL_UNAVAILABLE, KIND(LOSS_ACCEPTED),
		    "containers have lost their values on these ranks", &accepted,
		    FIX(INSPECT, "copy the remaining values to new containers and destroy the "
				 "old ones; to list them: " RUN_POOL_QUERY));
}

static bool
are_up(const struct pool_check *c, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || !health_rank_is_up(c->run, rank))
			return false;
	}
	return true;
}

static bool
are_up_but_excluded(const struct pool_check *c, const char *ranks_text)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	return rank_set_parse(&ranks, ranks_text, NULL) >= 0 && are_up(c, &ranks) &&
	       health_ranks_within(&ranks, &c->loss.disabled);
}

static struct health_fix
fix_for_unreadable(const struct pool_check *c)
{
	struct health_fix fix = FIX(
	    START_RANKS, "start the ranks; if they run, their server's log names a missing device");

	if (are_up_but_excluded(c, c->pool->status->unavailable_ranks))
		return health_fix_for_excluded(c->pool, true);
	if (health_ranks_overlap(c->run, c->pool->status->unavailable_ranks, &c->loss.disabled))
		fix.steps[1] = health_fix_for_excluded(c->pool, false).steps[0];
	return fix;
}

void
health_check_availability(const struct pool_check *c)
{
	const Health__PoolStatus *status = c->pool->status;
	char                      summary[HEALTH_TEXT_SIZE];

	if (status->single_copy) {
		report_values(c, status->unavailable_ranks, "values on these ranks cannot be read",
			      fix_for_unreadable(c));
		report_lost_values(c);
	} else if (exceeds_redundancy(c)) {
		(void)snprintf(summary, sizeof(summary),
			       "%zu fault domain%s failed and the pool tolerates %zu (rd_fac %u)",
			       c->loss.failed_domains,
			       c->loss.failed_domains == 1 ? " has" : "s have",
			       c->loss.tolerated_domains, status->rd_fac);
		if (health_are_admin_excluded(c, &c->loss.down))
			health_pool_report(c, HEALTH_POOL_UNAVAILABLE, KIND(DOMAINS_FAILED),
					   summary, &c->loss.down, FIX_ADMIN_EXCLUDED);
		else if (!rank_set_empty(&c->loss.down))
			health_pool_report(c, health_outage_check(c, &c->loss.down),
					   KIND(DOMAINS_FAILED), summary, &c->loss.down,
					   health_fix_for_down(c, &c->loss.down));
		else
			health_pool_report(c, HEALTH_POOL_UNAVAILABLE, KIND(DOMAINS_FAILED),
					   summary, &c->loss.unrebuilt, FIX_KEEP);
	} else if (!status->has_rd_fac && !rank_set_empty(&c->loss.unrebuilt) &&
		   !health_ranks_within(&c->loss.down, &c->loss.unrebuilt)) {
		health_pool_report(
		    c, HEALTH_POOL_UNAVAILABLE, KIND(LAST_COPIES),
		    "the pool is degraded and does not report its rd_fac, so these ranks, which "
		    "are down, may hold the last copies of its data",
		    &c->loss.down, FIX_NEEDED);
	}
}
