/* Applies releases.h to the facts: the check ENGINE_MIXED, and the reasons against a stop. */
#include "health/health_private.h"
#include "health/rank_sets.h"
#include "health/releases.h"

static struct health_fix
fix_for(bool must_restart)
{
	if (must_restart)
		return FIXES(STEP(ENTER_MAINTENANCE, HEALTH_FIX_ONE_HOST, .hosts = "?"),
			     STEP(INSPECT, HEALTH_FIX_ALL_HOSTS));
	return FIXES(STEP(INSPECT, HEALTH_FIX_INSTALLED), STEP(INSPECT, HEALTH_FIX_ALL_HOSTS));
}

/* A rank that an administrator has excluded cannot join, so its release does not matter. */
static void
find_releases(struct health_run *run, struct health_releases *out)
{
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank          *rank = run->facts->ranks[i];
		struct health_engine_release engine =
		    health_engine_release_of(health_rank_engine(run, rank));

		if (!str_eq(rank->state, "adminexcluded"))
			health_note_error(run, health_releases_add(out, rank->rank, &engine));
	}
}

void
health_check_releases(struct health_run *run)
{
	_cleanup_(health_releases_fini) struct health_releases all     = {0};
	_cleanup_(strbuf_fini) struct strbuf                   summary = STRBUF_INIT;

	find_releases(run, &all);
	if (!health_releases_are_mixed(&all))
		return;
	strbuf_add(&summary, "no data may move between engines of different releases: ");
	health_releases_describe(&all, &summary);
	health_note_error(run, strbuf_error(&summary));
	health_add(run, HEALTH_ENGINE_MIXED,
		   (struct health_finding){.summary = strbuf_str(&summary),
					   .fix     = fix_for(health_releases_run_mixed(&all))});
}

/* ---- a stop ---- */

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
	health_add_reason(
	    run, "STOP_ENGINES_MIXED",
	    (struct health_finding){.summary = strbuf_str(&summary),
				    .pool    = pool,
				    .fix     = fix_for(!holds && health_releases_run_mixed(&own))});
}

void
health_check_mixed_stop(struct health_run *run, const struct health_stop *stop)
{
	_cleanup_(health_releases_fini) struct health_releases all = {0};

	find_releases(run, &all);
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
