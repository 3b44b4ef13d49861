/*
 * Reports an extension that a pool has taken back. The pool is whole, and has no data on the new
 * ranks. Only another extension adds them: the engine refuses their reintegration.
 */
#include "common/der.h"
#include "health/drive_targets.h"
#include "health/health_private.h"

enum readiness { READY, FAULTY, AWAY, READINESSES };

static enum readiness
readiness_of(struct health_run *run, const Health__Rank *rank)
{
	_cleanup_(health_blocked_targets_fini) struct health_blocked_targets blocked = {0};

	if (!health_rank_is_up(run, rank) || rank_set_has(&run->maintained_ranks, rank->rank))
		return AWAY;
	health_note_error(run, health_find_blocked_targets(health_rank_host(run, rank)->facts,
							   rank->rank, &blocked));
	return health_blocks_any(&blocked) ? FAULTY : READY;
}

static struct health_fix
fix_for(enum readiness readiness, int32_t error)
{
	if (readiness == AWAY)
		return FIX(INSPECT,
			   "bring the ranks back, or remove their hosts if they are lost for "
			   "good; " NAME_HEALTH " then names the next step");
	if (readiness == FAULTY)
		return FIX(INSPECT,
			   "replace the faulty drive, or restart the engine if it has been "
			   "replaced; " NAME_HEALTH " then names the next step");
	if (error != 0)
		return FIX(EXTEND_POOL,
			   "remove the cause that the engine logs name; then repeat the "
			   "extension: " RUN_POOL_EXTEND_RANKS);
	return FIX(EXTEND_POOL, "repeat the extension: " RUN_POOL_EXTEND_RANKS);
}

/* A rank stays in the pool's map for ever, so one that was retired is no problem. */
void
health_check_extension(struct health_run *run, const Health__Pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set all                = RANK_SET_INIT;
	struct rank_set                          ranks[READINESSES] = {0};
	int32_t error = health_pool_has_rebuild(pool->status) ? 0 : pool->status->rebuild_error;
	char    summary[HEALTH_TEXT_SIZE];

	health_note_error(run, health_new_ranks(pool->status, &all));
	rank_set_foreach(&all, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank != NULL && !str_eq(rank->state, "adminexcluded"))
			health_note_error(
			    run, rank_set_add(&ranks[readiness_of(run, rank)], rank->rank));
	}
	(void)marks_snprintf(summary, sizeof(summary),
			     "the extension to these ranks has failed%s%s; the pool has taken it "
			     "back, and has no data on them",
			     error != 0 ? " with " : "",
			     error != 0 ? der_name(error) ?: "an unknown error" : "");
	for (enum readiness i = READY; i < READINESSES; i++) {
		if (!rank_set_empty(&ranks[i]))
			health_add(run, HEALTH_POOL_EXTENSION_FAILED,
				   (struct health_finding){.summary = summary,
							   .fix     = fix_for(i, error),
							   .pool    = pool,
							   .ranks   = &ranks[i]});
		rank_set_fini(&ranks[i]);
	}
}
