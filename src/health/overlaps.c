/*
 * Such an engine is safe only while one thing happens to a pool at a time. Commands only warn of that,
 * because a second change can be the lesser harm. The checks advise a drain as if there were no
 * rebuild, so a new fix cannot forget the rule.
 */
#include "health/overlaps.h"

#include "common/name_list.h"
#include "health/health_private.h"

#define WAIT_FOR_REBUILD "wait for the rebuild, and then check again; " HEALTH_OVERLAP_RISK

/* A delayed rebuild shows as busy too, but waiting would not end it. */
static bool
is_rebuilding(struct health_run *run, const Health__Pool *pool)
{
	const Health__PoolStatus *status = pool->status;

	if (status == NULL || status->single_copy)
		return false;
	if (status->rebuild != HEALTH__POOL_STATUS__REBUILD__BUSY)
		return status->rebuild_keeps_failing;
	return !health_rebuild_is_delayed(run, pool) && !health_rebuild_awaits_command(pool);
}

static bool
has_faulty_engine(struct health_run *run, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	health_note_error(run, health_pool_ranks(status, &ranks));
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (rank_set_has(&ranks, rank->rank) && health_rank_is_up(run, rank) &&
		    (health_engine_faults(health_rank_host(run, rank)->facts, rank->rank) &
		     ENGINE_FAULT_OVERLAPS) != 0)
			return true;
	}
	return false;
}

static bool
is_at_risk(struct health_run *run, const Health__Pool *pool)
{
	return is_rebuilding(run, pool) && has_faulty_engine(run, pool->status);
}

bool
health_change_overlaps(struct health_run *run, const Health__Pool *pool,
		       const struct rank_set *ranks)
{
	return is_at_risk(run, pool) && health_pool_uses(run, pool->status, ranks);
}

int
health_note_overlaps(const Health__SystemFacts *facts, const struct rank_set *ranks,
		     struct strbuf *out)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};
	_cleanup_(name_list_fini) struct name_list         pools  = {0};
	struct health_run                                  run;
	int                                                r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	/* A repeated command changes nothing, and the rebuild is its own. */
	if (!health_ranks_within(ranks, &run.moving_ranks))
		for (size_t i = 0; i < facts->n_pools; i++)
			if (health_change_overlaps(&run, facts->pools[i], ranks))
				name_list_add(&pools, health_pool_name(facts->pools[i]));
	if (pools.n > 0) {
		strbuf_addf(out, "Warning: a rebuild runs in %s ", pools.n == 1 ? "pool" : "pools");
		name_list_write(&pools, NULL, out);
		strbuf_add(out, "; " HEALTH_OVERLAP_RISK);
	}
	return health_run_finish(&run, &unused);
}

/* ---- advice ---- */

static bool
names_drain(const char *text)
{
	bool in_command = false;

	for (const char *s = text; *s != '\0'; s++) {
		in_command = marks_at_command(s) || (in_command && !str_starts(s, MARK_END));
		if (in_command && (str_starts(s, " --drain") || str_starts(s, " drain ")))
			return true;
	}
	return false;
}

/* HEALTH_MAX_STEPS: none drains. */
static size_t
find_drain(const struct health_item *item)
{
	for (size_t i = 0; i < HEALTH_MAX_STEPS && item->steps[i].action != ADVICE_NONE; i++)
		if (names_drain(item->steps[i].text))
			return i;
	return HEALTH_MAX_STEPS;
}

/* Indexed like the hosts: whether a pool that is at risk uses the host. NULL without memory. */
static bool *
find_hosts_at_risk(struct health_run *run)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT, used = RANK_SET_INIT;
	const Health__SystemFacts               *facts = run->facts;
	bool                                    *hosts = calloc(facts->n_hosts + 1, sizeof(*hosts));

	for (size_t i = 0; i < facts->n_pools; i++)
		if (is_at_risk(run, facts->pools[i]))
			health_note_error(run, health_used_ranks(facts->pools[i]->status, &used)
						   ?: rank_set_merge(&all, &used));
	for (size_t i = 0; hosts != NULL && i < facts->n_ranks; i++)
		hosts[facts->ranks[i]->host] |= rank_set_has(&all, facts->ranks[i]->rank);
	return hosts;
}

static bool
concerns_any(const struct health_run *run, const struct health_item *item, const bool *hosts)
{
	rank_set_foreach(&item->ranks, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank != NULL && hosts[rank->host])
			return true;
	}
	for (size_t i = 0; rank_set_empty(&item->ranks) && i < run->facts->n_hosts; i++)
		if (hosts[i] && (item->host == NULL || item->host == run->facts->hosts[i]))
			return true;
	return false;
}

void
health_postpone_drains(struct health_run *run)
{
	_cleanup_(freep) bool *hosts = NULL;

	vec_foreach (&run->items, item) {
		size_t at = find_drain(item);

		if (at == HEALTH_MAX_STEPS)
			continue;
		hosts = hosts ?: find_hosts_at_risk(run);
		if (hosts == NULL)
			health_note_error(run, -ENOMEM);
		else if (concerns_any(run, item, hosts))
			health_note_error(run,
					  health_end_fix(item, at, ADVICE_WAIT, WAIT_FOR_REBUILD));
	}
}
