/* Reports the ranks of a pool that are down and the targets that it has excluded. */
#include <stdio.h>

#include "health/pool_check_private.h"
#include "health/pool_fixes.h"

/* The disabled ranks, without those that were drained or retired and whose data is rebuilt. */
static void
find_missed_ranks(const struct pool_check *c, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set drained = RANK_SET_INIT;

	health_find_drained(c->run, c->pool, &drained);
	rank_set_foreach(&c->loss.disabled, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);
		bool intended            = rank == NULL || str_eq(rank->state, "adminexcluded") ||
				rank_set_has(&drained, (uint32_t)number);

		if (!intended || rank_set_has(&c->loss.unrebuilt, (uint32_t)number))
			health_note_error(c->run, rank_set_add(ret, (uint32_t)number));
	}
}

/* Its containers are still open, and its rebuild needs the ranks that are down. */
static bool
waits_for_ranks(const struct pool_check *c)
{
	if (c->pool->history != NULL && c->pool->history->exceeded != NULL)
		return false;
	return !rank_set_empty(&c->loss.down) && !health_are_admin_excluded(c, &c->loss.down);
}

/* Takes the ranks that it reports out of *missed. */
static void
report_blocked(const struct pool_check *c, const char *summary, struct rank_set *missed)
{
	_cleanup_(rank_set_fini) struct rank_set by_drive = RANK_SET_INIT, unopened = RANK_SET_INIT;

	rank_set_foreach(missed, rank)
	{
		enum health_exclusion_cause cause =
		    health_exclusion_cause(c->run, c->pool->status, (uint32_t)rank);

		if (cause != HEALTH_EXCLUDED_OTHERWISE)
			health_note_error(
			    c->run,
			    rank_set_add(cause == HEALTH_EXCLUDED_BY_DRIVE ? &by_drive : &unopened,
					 (uint32_t)rank));
	}
	if (!rank_set_empty(&by_drive))
		health_pool_add(c, HEALTH_POOL_DEGRADED,
				(struct health_finding){.summary = summary,
							.fix    = FIX(INSPECT, "see DEVICE_FAULTY"),
							.ranks  = &by_drive,
							.kind   = KIND(TARGETS_OUT),
							.effect = HEALTH_EFFECT_OF_DRIVE});
	if (!rank_set_empty(&unopened))
		health_pool_report(
		    c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &unopened,
		    FIX(ROLLING_RESTART,
			"the engine started while their drive was faulty, or destroyed a pool "
			"in that time, and opens them only at its next start. "
			"Stop and start it: " HARM_ROLLING_RESTART_RANKS "; " NAME_HEALTH
			" then names the next step"));
	health_note_error(c->run, health_ranks_remove(missed, &by_drive)
				      ?: health_ranks_remove(missed, &unopened));
}

/* Ranks that are back need not wait for those that are still away, or are no members. */
static void
report_excluded(const struct pool_check *c, const char *summary, const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set back = RANK_SET_INIT, away = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set gone = RANK_SET_INIT;

	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);
		struct rank_set    *set  = &gone;

		if (rank != NULL)
			set = health_rank_is_up(c->run, rank) ? &back : &away;
		health_note_error(c->run, rank_set_add(set, (uint32_t)number));
	}
	if (!rank_set_empty(&back))
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &back,
				   health_fix_for_excluded(c->pool, true));
	if (!rank_set_empty(&away))
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &away,
				   health_fix_for_excluded(c->pool, false));
	if (!rank_set_empty(&gone))
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &gone,
				   health_fix_for_non_members(c, &gone));
}

static void
report_missed(const struct pool_check *c, const char *summary, struct rank_set *missed)
{
	_cleanup_(rank_set_fini) struct rank_set reserved = RANK_SET_INIT, leader = RANK_SET_INIT;
	uint32_t                                 rank = c->pool->status->leader;
	enum health_gate_verdict                 verdict;

	report_blocked(c, summary, missed);
	if (rank_set_empty(missed))
		return;
	verdict = health_return_verdict(c->run->facts, c->pool, rank);
	if (health_may_have_last_copies(c->run, c->pool, missed)) {
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, missed,
				   waits_for_ranks(c) ? FIX_WAIT : FIX_KEEP);
		return;
	}
	health_note_error(c->run, rank_set_copy(&reserved, missed)
				      ?: health_ranks_remove(missed, &c->run->maintained_ranks)
				      ?: health_ranks_remove(&reserved, missed));
	if (!rank_set_empty(&reserved))
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &reserved,
				   health_fix_for_maintained(c, &reserved));
	if (rank_set_has(missed, rank) && verdict != HEALTH_GATE_GO)
		health_note_error(c->run,
				  rank_set_add(&leader, rank) ?: rank_set_del(missed, rank));
	report_excluded(c, summary, missed);
	/* This comes last, because the restart can make one of the ranks above the leader. */
	if (!rank_set_empty(&leader))
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, &leader,
				   verdict == HEALTH_GATE_MOVE_LEADER ? FIX_MOVE_LEADER
								      : FIX_ONLY_LEADER);
}

static bool
is_reported_unavailable(const struct pool_check *c)
{
	for (size_t i = c->run->items.n; i-- > c->first_item;)
		if (c->run->items.v[i].check == HEALTH_POOL_UNAVAILABLE)
			return true;
	return false;
}

/*
 * A new client needs every rank that the pool uses, whatever its rd_fac. The pool excludes a failed
 * rank that it tolerates, but never a held one.
 */
static void
report_ranks_down(const struct pool_check *c, const struct rank_set *down)
{
	_cleanup_(rank_set_fini) struct rank_set held = RANK_SET_INIT, failed = RANK_SET_INIT;
	bool                                     is_unavailable = is_reported_unavailable(c);

	rank_set_foreach(down, rank)
	{
		bool is_held = !is_unavailable && health_rank_is_held(c->run, (uint32_t)rank) &&
			       !rank_set_has(&c->loss.no_shard, (uint32_t)rank);

		health_note_error(c->run, rank_set_add(is_held ? &held : &failed, (uint32_t)rank));
	}
	if (!rank_set_empty(&held))
		health_pool_report(c, HEALTH_POOL_HELD, KIND(RANKS_DOWN),
				   c->pool->status->single_copy ? "ranks of the pool are held"
								: HELD_TEXT,
				   &held, FIX_EXIT);
	if (!health_ranks_within(&failed, &c->loss.no_shard))
		health_pool_report(
		    c, HEALTH_POOL_DEGRADED, KIND(RANKS_DOWN),
		    c->pool->status->single_copy
			? "ranks of the pool are not running"
			: "ranks of the pool are not running, so new clients wait until they run "
			  "or are excluded",
		    &failed, health_fix_for_down(c, &failed));
}

void
health_check_pool_targets(struct pool_check *c)
{
	const Health__PoolStatus                *status = c->pool->status;
	_cleanup_(rank_set_fini) struct rank_set missed = RANK_SET_INIT, failed = RANK_SET_INIT;
	char                                     summary[HEALTH_TEXT_SIZE];

	find_missed_ranks(c, &missed);
	health_find_failed(c, &c->loss.down, &failed);
	report_ranks_down(c, &failed);
	(void)snprintf(c->targets_out, sizeof(c->targets_out), "%u of %u", status->disabled_targets,
		       status->total_targets);
	(void)snprintf(summary, sizeof(summary), "%s targets are excluded", c->targets_out);
	if (!rank_set_empty(&missed))
		report_missed(c, summary, &missed);
	else if (status->disabled_targets > 0 && rank_set_empty(&c->loss.disabled))
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(TARGETS_OUT), summary, NULL,
				   FIX(REINTEGRATE, RUN_POOL_REINTEGRATE_RANKS_ANY));
	else if (status->degraded && !status->single_copy && rank_set_empty(&c->loss.down))
		health_pool_report(c, HEALTH_POOL_DEGRADED, KIND(REDUNDANCY_REDUCED),
				   "the data redundancy is reduced", NULL,
				   FIX(INSPECT, RUN_POOL_QUERY));
}
