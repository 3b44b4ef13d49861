/* The reasons against a removal that concern the pools after it. They are judged once, before the drain. */
#include "health/rank_sets.h"
#include "maintenance/stop_private.h"

#define RANKS(name) _cleanup_(rank_set_fini) struct rank_set name = RANK_SET_INIT

/* Those of the removals that are under way. */
static void
find_departing(struct health_run *run, struct rank_set *ret)
{
	for (size_t i = 0; i < run->facts->n_reservations; i++) {
		const Admin__Reservation *r = run->facts->reservations[i];
		RANKS(ranks);

		if (!reservation_is_removal(r) || reservation_is_ending(r))
			continue;
		health_note_error(run, health_ranks_parse(&ranks, r->ranks));
		health_note_error(run, rank_set_merge(ret, &ranks));
	}
}

/*
 * An engine's aggregation keeps the map with which it has opened a container, and asks only the ranks
 * of that map for a newer one. Without any of them it hangs, and so does the next rebuild. An engine
 * that has restarted in the pool can ask itself.
 */
static void
check_added_ranks(struct health_run *run, const Health__Pool *pool, const struct health_stop *stop,
		  const struct rank_set *leaving)
{
	const Health__PoolAddition *addition =
	    pool->history != NULL ? pool->history->addition : NULL;
	RANKS(earlier);
	RANKS(staying);
	RANKS(added);
	RANKS(stale);

	if (addition == NULL || pool->status == NULL || pool->status->single_copy)
		return;
	health_note_error(run, health_ranks_parse(&earlier, addition->earlier_ranks));
	health_note_error(run, health_ranks_parse(&added, addition->ranks));
	health_note_error(run, health_used_ranks(pool->status, &staying)
				   ?: health_ranks_remove(&staying, leaving));
	if (!health_ranks_meet(&earlier, &stop->ranks) || health_ranks_meet(&earlier, &staying))
		return;
	rank_set_foreach(&added, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank != NULL && rank_set_has(&staying, rank->rank) &&
		    rank->incarnation <= addition->incarnation)
			health_note_error(run, rank_set_add(&stale, rank->rank));
	}
	if (rank_set_empty(&stale))
		return;
	health_add_reason(
	    run, "STOP_POOL_RESTART",
	    (struct health_finding){
		.summary =
		    "these ranks have not restarted since the pool gained them, and know only "
		    "ranks that would be gone, so the pool's next rebuild might never end",
		.fix   = FIX(ROLLING_RESTART, "first restart them: " HARM_ROLLING_RESTART_RANKS),
		.pool  = pool,
		.ranks = &stale});
}

void
health_check_removal_harms(struct health_run *run, const struct health_stop *stop)
{
	RANKS(leaving);

	find_departing(run, &leaving);
	if (health_ranks_within(&stop->ranks, &leaving))
		return; /* the command follows a removal that was admitted */
	health_note_error(run, rank_set_merge(&leaving, &stop->ranks));
	for (size_t i = 0; i < run->facts->n_pools; i++) {
		if (!health_stop_judges(stop, run->facts->pools[i]))
			continue;
		check_added_ranks(run, run->facts->pools[i], stop, &leaving);
		health_check_class_after_removal(run, run->facts->pools[i], &stop->ranks, &leaving);
	}
}
