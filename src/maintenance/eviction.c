/*
 * Whether a pool would move the data of ranks that stop, and evict them. Until it does, they stay in
 * its group and its service, and no new client connects. An exclusion by command marks only their
 * targets.
 */
#include <assert.h>

#include "common/self_heal.h"
#include "maintenance/stop_private.h"

static bool
system_forbids(struct health_run *run)
{
	_cleanup_(freep) char *off = NULL;

	if (str_empty(run->facts->self_heal))
		return false;
	off = self_heal_off(SELF_HEAL_SYSTEM, run->facts->self_heal, ";", NULL);
	health_note_error(run, off == NULL ? -ENOMEM : 0);
	return off != NULL && strstr(off, "pool_exclude") != NULL;
}

/* While the leader overrides self_heal, the pool's own value is not known. */
static bool
pool_forbids(const Health__Pool *pool)
{
	if (pool->policy_overridden)
		return false;
	return pool->status->self_heal_off && !pool->status->excludes;
}

/* Until that wait ends, the leader forbids every pool to exclude a rank. */
static bool
awaits_power_on(const struct health_run *run)
{
	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		const Admin__Reservation *r = run->facts->reservations[i];

		if (reservation_is_power_on(r) && !str_empty(r->ranks) &&
		    reservation_is_in_force(r))
			return true;
	}
	return false;
}

/* Adds the pool's ranks of other hosts that are held or degraded. Returns whether `stop` has such ranks. */
static bool
find_reserved(struct health_run *run, const Health__Pool *pool, const struct health_stop *stop,
	      struct rank_set *others)
{
	bool own = false;

	assert(pool->status != NULL);
	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT, used = RANK_SET_INIT;
		const Admin__Reservation                *r = run->facts->reservations[i];

		if (reservation_is_plan(r) || !reservation_keeps_data(r))
			continue;
		own |= health_ranks_overlap(run, r->ranks, &stop->ranks);
		health_note_error(run, rank_set_parse(&all, r->ranks, NULL) < 0 ? -EBADMSG : 0);
		health_note_error(run, health_ranks_remove(&all, &stop->ranks));
		health_note_error(run, health_used_among(pool->status, &all, &used));
		health_note_error(run, rank_set_merge(others, &used));
		if (!r->degrade)
			continue;
		health_note_error(run,
				  health_ranks_among(pool->status->disabled_ranks, &all, &used));
		health_note_error(run, rank_set_merge(others, &used));
	}
	return own;
}

bool
health_check_eviction(struct health_run *run, const char *id, const Health__Pool *pool,
		      const struct health_stop *stop)
{
	_cleanup_(rank_set_fini) struct rank_set reserved = RANK_SET_INIT;
	bool                                     own = find_reserved(run, pool, stop, &reserved);
	struct health_finding                    finding = {.pool = pool, .ranks = &reserved};

	if (awaits_power_on(run)) {
		finding.summary =
		    "the pool excludes no rank while the system waits for hosts to boot";
		finding.fix = FIX(INSPECT, "first end the wait; see " NAME_HEALTH);
	} else if (!rank_set_empty(&reserved)) {
		finding.summary =
		    "the pool excludes no rank while another of its hosts is in maintenance";
		finding.fix =
		    FIX(EXIT_MAINTENANCE, "first end that maintenance; see " NAME_MAINTENANCE_LIST,
			.hosts = "?");
	} else if (pool->policy_overridden && !own) {
		finding.summary = "the pool excludes no rank while others of its ranks are absent";
		finding.fix     = FIX(INSPECT, "first bring them back; see " NAME_HEALTH);
	} else if (system_forbids(run)) {
		finding.summary = "the system property self_heal lacks pool_exclude, so the pool "
				  "would wait for the stopped ranks";
		finding.fix     = FIX(SET_SELF_HEAL, "first: " RUN_SET_PROP_SELF_HEAL);
	} else if (pool_forbids(pool)) {
		finding.summary =
		    "the pool property self_heal lacks exclude, so the pool would wait "
		    "for the stopped ranks";
		finding.fix = FIX(SET_SELF_HEAL, "first: " RUN_POOL_SET_PROP_SELF_HEAL);
	} else {
		return true;
	}
	health_add_reason(run, id, finding);
	return false;
}

bool
health_check_data_movement(struct health_run *run, const char *id, const Health__Pool *pool,
			   const struct health_stop *stop)
{
	struct health_finding finding = {.pool = pool};

	assert(pool->status != NULL);
	assert(stop->purpose != HEALTH_FOR_HOLD); /* a hold moves no data */
	if (pool->status->reintegration == HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC) {
		finding.summary = "the pool property reintegration is no_data_sync, so the pool "
				  "would move no data";
		finding.fix     = FIX(SET_REINTEGRATION, "first: " RUN_POOL_SET_PROP_REINTEGRATION);
	} else if (pool->status->reintegration == HEALTH__POOL_STATUS__REINTEGRATION__INCREMENTAL &&
		   stop->purpose != HEALTH_FOR_REMOVAL) {
		finding.summary = "the pool property reintegration is incremental, so deleted keys "
				  "would return with the ranks";
		/*
		 * An engine that has seen this value aborts in a reintegration with data_sync
		 * (DEFECT_INCREMENTAL_ABORT).
		 */
		finding.fix =
		    FIXES(STEP(ENTER_MAINTENANCE,
			       "hold the hosts instead: enter maintenance without --drain "
			       "and --degrade",
			       .hosts = "?"),
			  STEP(SET_REINTEGRATION, "or first: " RUN_POOL_SET_PROP_REINTEGRATION
						  "; then restart the engines, which would crash "
						  "otherwise: " HARM_ROLLING_RESTART));
	} else {
		return true;
	}
	health_add_reason(run, id, finding);
	return false;
}
