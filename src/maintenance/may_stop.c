/*
 * The rule for whether hosts may stop. Each purpose selects checks from ok_to_stop.c and planned.c;
 * those that only a degraded stop or a rolling restart needs are here.
 */
#include <assert.h>
#include <stdio.h>

#include "maintenance/planned.h"
#include "maintenance/removal_steps.h"
#include "maintenance/stop_private.h"
#include "maintenance/verdict.h"

/* ---- a step of a rolling restart ---- */

static void
check_no_maintenance(struct health_run *run)
{
	char summary[HEALTH_TEXT_SIZE];

	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		const Admin__Reservation *r = run->facts->reservations[i];

		if (!reservation_takes_host(r) || reservation_is_drained(r) ||
		    reservation_is_ending(r))
			continue;
		(void)snprintf(summary, sizeof(summary), "%s is in maintenance by %s", r->name,
			       r->owner);
		health_add_reason(
		    run, "STOP_MAINTENANCE",
		    (struct health_finding){
			.summary = summary,
			.fix     = FIX(INSPECT,
				       "first end that maintenance; see " NAME_MAINTENANCE_LIST)});
	}
}

/* No option overrides this. health_check_next_start() has the rule of the other purposes. */
static void
check_can_start(struct health_run *run, const struct health_stop *stop)
{
	char summary[HEALTH_TEXT_SIZE];

	for (size_t i = 0; i < run->facts->n_hosts; i++) {
		const Health__HostFacts *host = health_host_facts(run->facts->hosts[i]);

		for (size_t k = 0; stop->hosts[i] && host != NULL && k < host->n_storage_errors;
		     k++) {
			const Health__EngineError *e = host->storage_errors[k];

			(void)marks_snprintf(
			    summary, sizeof(summary),
			    "rank %u could not start again until %s is repaired: %s", e->rank,
			    str_empty(e->path) ? "scm_mount" : e->path, e->cause);
			health_add_reason(
			    run, HEALTH_STOP_STORAGE,
			    (struct health_finding){
				.summary = summary,
				.host    = run->facts->hosts[i],
				.rank    = &e->rank,
				.fix     = FIX(
                                    INSPECT,
                                    "leave the rank out with --ranks, or first "
					"follow the fix of STORAGE_FAILED in: " RUN_HEALTH_VERBOSE)});
		}
	}
}

/* ---- a degraded stop ---- */

static void
refuse_degrade(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
	       const char *summary, struct health_fix fix)
{
	health_add_reason(
	    run, "STOP_POOL_DEGRADE",
	    (struct health_finding){.summary = summary, .fix = fix, .pool = pool, .ranks = ranks});
}

/* Whether an interrupted command has excluded some of the ranks, and nothing else is unrebuilt. */
static bool
resumes_degrade(const Health__Pool *pool, const struct health_pool_loss *loss,
		const struct health_stop *stop)
{
	if (!pool->policy_overridden)
		return false;
	if (rank_set_empty(&loss->unrebuilt))
		return false;
	return health_ranks_within(&loss->unrebuilt, &stop->ranks);
}

static void
check_pool_degrade(struct health_run *run, const Health__Pool *pool, const struct health_stop *stop)
{
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss   = {0};
	const Health__PoolStatus                                *status = pool->status;

	assert(stop->purpose == HEALTH_FOR_DEGRADE);
	if (status == NULL)
		return; /* health_check_stop() has judged a pool that does not answer */
	if (!health_pool_uses(run, status, &stop->ranks))
		return;
	if (!health_check_eviction(run, "STOP_POOL_DEGRADE", pool, stop))
		return;
	if (!health_check_data_movement(run, "STOP_POOL_DEGRADE", pool, stop))
		return;
	health_pool_loss_init(&loss, run, pool, stop->hosts);
	if (health_pool_lacks_redundancy(status) && !resumes_degrade(pool, &loss, stop))
		refuse_degrade(run, pool, &loss.unrebuilt, "the pool is degraded or rebuilding",
			       FIX(WAIT, "wait until " NAME_HEALTH " shows that it is neither"));
	else if (!health_ranks_within(&loss.down, &stop->ranks))
		refuse_degrade(run, pool, &loss.down,
			       "other ranks of the pool are down or in maintenance",
			       FIX(INSPECT, "bring them back first; see " NAME_HEALTH));
}

/* ---- the rule ---- */

static bool
is_reserved_for(const Admin__Reservation *r, enum health_purpose purpose)
{
	if (r == NULL)
		return false;
	switch (purpose) {
	case HEALTH_FOR_HOLD:
		return reservation_keeps_data(r);
	case HEALTH_FOR_DEGRADE:
		return reservation_is_degraded(r);
	case HEALTH_FOR_DRAIN:
		return reservation_is_drain(r);
	default:
		return false;
	}
}

/* A renewal for hosts that are already down takes nothing more from the system. */
static bool
is_renewal(const Health__SystemFacts *facts, const struct health_stop *stop)
{
	_cleanup_(freep) const Admin__Reservation **reserved = health_reservations_by_host(facts);

	if (reserved == NULL)
		return false; /* out of memory: the full check is the safe answer */
	for (size_t i = 0; i < facts->n_hosts; i++)
		if (stop->hosts[i] && !is_reserved_for(reserved[i], stop->purpose))
			return false;
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (stop->hosts[facts->ranks[i]->host] && str_eq(facts->ranks[i]->state, "joined"))
			return false;
	return true;
}

static void
check_purpose(struct health_run *run, const struct health_stop *stop)
{
	if (stop->purpose == HEALTH_FOR_RESTART) {
		check_no_maintenance(run);
		check_can_start(run, stop);
		health_check_launches(run, stop);
		health_check_mixed_stop(run, stop);
		health_check_unlisted(run, "STOP_UNKNOWN", &stop->ranks);
		return;
	}
	health_assume_reserved_down(run);
	if (stop->purpose == HEALTH_FOR_DRAIN || stop->purpose == HEALTH_FOR_REMOVAL)
		health_check_drain(run, stop);
	if (run->items.n > 0)
		return; /* no option overrides a reason against a drain */
	if (is_renewal(run->facts, stop))
		return;
	if (!health_check_stop(run, stop))
		return; /* it has added a reason */
	if (stop->purpose == HEALTH_FOR_REMOVAL && !stop->is_final)
		health_check_removal_harms(run, stop);
	if (stop->purpose != HEALTH_FOR_DEGRADE)
		return;
	for (size_t i = 0; i < run->facts->n_pools; i++)
		if (health_stop_judges(stop, run->facts->pools[i]))
			check_pool_degrade(run, run->facts->pools[i], stop);
}

static int
judge(const Health__SystemFacts *facts, const bool *hosts, enum health_purpose purpose,
      bool is_final, struct health_removal *removal, struct health_report *ret)
{
	_cleanup_(health_stop_fini) struct health_stop stop = {0};
	struct health_run                              run;
	int                                            r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	health_stop_init(&stop, &run, hosts, purpose);
	stop.is_final = is_final;
	stop.removal  = removal;
	check_purpose(&run, &stop);
	return health_run_finish(&run, ret);
}

int
health_may_stop(const Health__SystemFacts *facts, const bool *hosts, enum health_purpose purpose,
		struct health_report *ret)
{
	return judge(facts, hosts, purpose, false, NULL, ret);
}

int
health_may_stop_now(const Health__SystemFacts *facts, const bool *hosts,
		    enum health_purpose purpose, struct health_report *ret)
{
	return judge(facts, hosts, purpose, true, NULL, ret);
}

int
health_may_remove(const Health__SystemFacts *facts, const bool *hosts,
		  struct health_removal *ret_steps, struct health_report *ret)
{
	*ret_steps = (struct health_removal){0};
	return judge(facts, hosts, HEALTH_FOR_REMOVAL, false, ret_steps, ret);
}

int
health_may_remove_now(const Health__SystemFacts *facts, const bool *hosts,
		      struct health_removal *ret_steps, struct health_report *ret)
{
	*ret_steps = (struct health_removal){0};
	return judge(facts, hosts, HEALTH_FOR_REMOVAL, true, ret_steps, ret);
}

enum health_override
health_reason_override(enum health_purpose purpose, const struct health_problem *reason)
{
	bool is_service = str_eq(reason->id, "STOP_POOL_SERVICE");
	/* Hosts that were not asked; the other unknowns concern a pool or the whole system. */
	bool is_unchecked = str_eq(reason->id, "STOP_UNKNOWN") && !str_empty(reason->hosts);

	if (purpose == HEALTH_FOR_HOLD)
		return is_service || str_eq(reason->id, "STOP_POOL_REDUNDANCY")
			   ? HEALTH_OVERRIDE_UNAVAILABLE
			   : HEALTH_OVERRIDE_FORCE;
	if (str_eq(reason->id, "STOP_POOL_CLASS"))
		return HEALTH_OVERRIDE_FORCE;
	if (purpose != HEALTH_FOR_DEGRADE && purpose != HEALTH_FOR_DRAIN)
		return HEALTH_OVERRIDE_NEVER;
	if (is_unchecked)
		return HEALTH_OVERRIDE_FORCE;
	if (str_eq(reason->id, "STOP_MS_QUORUM") || str_eq(reason->id, "STOP_CANNOT_START"))
		return HEALTH_OVERRIDE_FORCE;
	if (str_eq(reason->id, "STOP_VOLATILE_STORAGE"))
		return HEALTH_OVERRIDE_FORCE; /* for these purposes, only of the system database */
	if (is_service && purpose == HEALTH_FOR_DRAIN)
		return HEALTH_OVERRIDE_FORCE;
	return HEALTH_OVERRIDE_NEVER;
}
