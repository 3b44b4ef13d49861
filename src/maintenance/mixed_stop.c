/* The reasons against a stop that would mix engines of different releases, or move data among them. */
#include "health/rank_sets.h"
#include "health/releases.h"
#include "maintenance/stop_private.h"

/* Whether the ranks would start a release that their pool does not run yet, beside one that stays. */
static bool
adds_release(const struct health_releases *pool, const struct rank_set *stopping, bool in_steps)
{
	vec_foreach (&pool->list, added) {
		if (!rank_set_empty(&added->running) ||
		    !health_ranks_meet(&added->installed, stopping))
			continue;
		vec_foreach (&pool->list, other)
			if (health_releases_conflict(added->text, other->text) &&
			    !rank_set_empty(&other->running) &&
			    (in_steps || !health_ranks_within(&other->running, stopping)))
				return true;
	}
	return false;
}

/* The stop ends what these ranks run, so only their next start counts, where that is known. */
static void
forget_stopping(struct health_run *run, struct health_releases *all,
		const struct rank_set *stopping)
{
	health_note_error(run, health_ranks_remove(&all->uncorrected, stopping));
	vec_foreach (&all->list, next) {
		_cleanup_(rank_set_fini) struct rank_set known = RANK_SET_INIT;

		health_note_error(run, rank_set_intersect(&next->installed, stopping, &known));
		vec_foreach (&all->list, release)
			if (release != next)
				health_note_error(run,
						  health_ranks_remove(&release->running, &known));
	}
}

/*
 * A drain is a move, and a degraded stop ends with one. A hold needs none, and is the way to give
 * a late host the release of the others. But it must not begin a mix: if it lasts too long, or any
 * rank fails meanwhile, the pool could take nothing back.
 */
static void
check_pool(struct health_run *run, const Health__Pool *pool, const struct health_releases *all,
	   const struct health_stop *stop)
{
	_cleanup_(health_releases_fini) struct health_releases own     = {0};
	_cleanup_(rank_set_fini) struct rank_set               ranks   = RANK_SET_INIT;
	_cleanup_(strbuf_fini) struct strbuf                   summary = STRBUF_INIT;
	bool holds = stop->purpose == HEALTH_FOR_HOLD || stop->purpose == HEALTH_FOR_RESTART;
	bool in_steps;

	health_note_error(run, health_moving_ranks(pool->status, pool->service_ranks,
						   pool->n_service_ranks, &ranks)
				   ?: health_releases_among(all, &ranks, &own));
	if (!holds && !rank_set_empty(&own.uncorrected) && !health_releases_are_mixed(&own))
		health_add_reason(
		    run, "STOP_ENGINES_UNCORRECTED",
		    (struct health_finding){
			.summary = "data would move before a restart has corrected the engines",
			.pool    = pool,
			.fix     = FIXES(STEP(ROLLING_RESTART, HEALTH_FIX_CORRECT_IN_STEPS),
					 STEP(STOP_RANKS, HEALTH_FIX_CORRECT_AT_ONCE))});
	/* The first check of a rolling restart has all its ranks. */
	in_steps =
	    stop->purpose == HEALTH_FOR_RESTART && health_domains_up_to(run, NULL, &ranks, 1) > 1;
	if (holds ? !adds_release(&own, &stop->ranks, in_steps) : !health_releases_are_mixed(&own))
		return;
	strbuf_add(&summary, holds ? "the next start would mix engines of different releases: "
				   : "data would move between engines of different releases: ");
	health_releases_describe(&own, &summary);
	health_note_error(run, strbuf_error(&summary));
	health_add_reason(run, "STOP_ENGINES_MIXED",
			  (struct health_finding){.summary = strbuf_str(&summary),
						  .pool    = pool,
						  .fix     = health_fix_for_mix(
                                                      !holds && health_releases_run_mixed(&own))});
}

void
health_check_mixed_stop(struct health_run *run, const struct health_stop *stop)
{
	_cleanup_(health_releases_fini) struct health_releases all = {0};

	health_find_releases(run, &all);
	if (!health_releases_are_mixed(&all) && rank_set_empty(&all.uncorrected))
		return;
	if (stop->purpose == HEALTH_FOR_DEGRADE)
		forget_stopping(run, &all, &stop->ranks);
	for (size_t i = 0; i < run->facts->n_pools; i++) {
		const Health__Pool *pool = run->facts->pools[i];

		/* A pool that does not answer is a reason of its own. */
		if (pool->status != NULL && health_stop_judges(stop, pool) &&
		    health_pool_uses(run, pool->status, &stop->ranks))
			check_pool(run, pool, &all, stop);
	}
}
