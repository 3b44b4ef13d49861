/* Applies releases.h to the facts: the check ENGINE_MIXED. */
#include "health/health_private.h"
#include "health/releases.h"

struct health_fix
health_fix_for_mix(bool must_restart)
{
	if (must_restart)
		return FIXES(STEP(ENTER_MAINTENANCE, HEALTH_FIX_ONE_HOST, .hosts = "?"),
			     STEP(INSPECT, HEALTH_FIX_ALL_HOSTS));
	return FIXES(STEP(INSPECT, HEALTH_FIX_INSTALLED), STEP(INSPECT, HEALTH_FIX_ALL_HOSTS));
}

/* A rank that an administrator has excluded cannot join, so its release does not matter. */
void
health_find_releases(struct health_run *run, struct health_releases *out)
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

	health_find_releases(run, &all);
	if (!health_releases_are_mixed(&all))
		return;
	strbuf_add(&summary, "no data may move between engines of different releases: ");
	health_releases_describe(&all, &summary);
	health_note_error(run, strbuf_error(&summary));
	health_add(
	    run, HEALTH_ENGINE_MIXED,
	    (struct health_finding){.summary = strbuf_str(&summary),
				    .fix = health_fix_for_mix(health_releases_run_mixed(&all))});
}
