/* Checks a pool's record in the system database, and reports pools that have none. */
#include <stdio.h>

#include "health/pool_check_private.h"

/* The leader then finishes or removes a creation, unless the pool's service has no quorum. */
static bool
can_be_settled(const struct pool_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;

	if (c->run->leader == NULL || rank_set_parse(&ranks, c->pool->possible_ranks, NULL) < 0)
		return false;
	rank_set_foreach(&ranks, number)
	{
		const Health__Rank *rank = health_find_rank(c->run, (uint32_t)number);

		if (rank == NULL || !health_rank_is_up(c->run, rank))
			return false;
	}
	return !rank_set_empty(&ranks);
}

static void
report_unfinished(const struct pool_check *c)
{
	if (c->pool->held)
		health_pool_report(
		    c, HEALTH_POOL_NOT_READY, KIND(KEPT),
		    "it was unfinished in the restored or recovered database, and is kept "
		    "because it may hold data",
		    NULL,
		    FIXES(STEP(START_RANKS, "start all ranks"),
			  STEP(DESTROY_POOL,
			       "Only if the data of {pool} is not needed: " HARM_POOL_DESTROY)));
	else if (str_eq(c->pool->state, "Destroying"))
		health_pool_report(
		    c, HEALTH_POOL_NOT_READY, KIND(DESTROYING), "its destruction has not finished",
		    NULL,
		    FIXES(STEP(WAIT, "wait"),
			  STEP(DESTROY_POOL, "If it lasts, destroy the rest of the data of "
					     "{pool}: " HARM_POOL_DESTROY)));
	else if (can_be_settled(c))
		health_pool_report(
		    c, HEALTH_POOL_NOT_READY, KIND(CREATING),
		    "its creation has not finished although all its ranks run; it cannot finish if "
		    "it was interrupted before most of its service replicas existed",
		    NULL,
		    FIX(DESTROY_POOL,
			"unless the command that creates it still runs, destroy the unfinished "
			"pool {pool}: " HARM_POOL_DESTROY));
	else
		health_pool_report(
		    c, HEALTH_POOL_NOT_READY, KIND(CREATING), "its creation has not finished", NULL,
		    FIXES(STEP(WAIT, "wait, and start its ranks if they are down"),
			  STEP(DESTROY_POOL, "If pool {pool} is not needed: " HARM_POOL_DESTROY)));
}

static void
check_restored(const struct pool_check *c)
{
	if (c->pool->history != NULL && c->pool->history->restored)
		health_pool_report(
		    c, HEALTH_POOL_UNCHECKED, KIND(RESTORED),
		    "its record was restored or imported, so a rank whose storage was set back "
		    "to a "
		    "snapshot or a copy is not noticed, and would serve outdated data",
		    NULL,
		    FIXES(
			STEP(INSPECT, "if a host was set back, keep clients away and see "
				      "\"Storage from an older copy\" in docs/repair.md"),
			STEP(
			    ACKNOWLEDGE_POOL,
			    "Only if all ranks have their newest storage: " RUN_POOL_ACKNOWLEDGE)));
}

bool
health_check_pool_record(const struct pool_check *c)
{
	if (c->pool->missing) {
		health_pool_report(
		    c, HEALTH_POOL_MISSING, KIND(ONLY),
		    "the system database lists the pool, but no engine has it", NULL,
		    FIXES(
			STEP(MOUNT_STORAGE,
			     "check that the ranks have their newest storage: not a snapshot, "
			     "and not with the pool in daos_sys/outdated-*"),
			STEP(DESTROY_POOL,
			     "Only if pool {pool} was destroyed after the restored backup, or its "
			     "storage is lost for good, remove its record: " HARM_POOL_DESTROY)));
		return false;
	}
	if (!str_eq(c->pool->state, "Ready")) {
		if (!c->pool->in_progress)
			report_unfinished(c);
		return false;
	}
	check_restored(c);
	return true;
}

/* Clients find a pool by the label in its record. */
void
health_check_pool_label(const struct pool_check *c)
{
	const char *own = c->pool->status->label;
	char        summary[HEALTH_TEXT_SIZE];

	if (str_empty(own) || str_eq(own, c->pool->label) || c->pool->is_locked)
		return;
	(void)snprintf(summary, sizeof(summary),
		       "the pool's own label is %s, so clients that name it may reach another pool",
		       own);
	health_pool_add(
	    c, HEALTH_POOL_LABEL_MISMATCH,
	    (struct health_finding){
		.summary = summary,
		.object  = own,
		.fix = FIX(IMPORT_POOL, "list it with its own label: " RUN_POOL_IMPORT_POOL_UUID)});
}

void
health_report_unlisted(struct health_run *run, const Health__UnlistedPool *unlisted)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Health__Pool                             pool  = HEALTH__POOL__INIT;

	pool.uuid = unlisted->uuid;
	if (rank_set_parse(&ranks, unlisted->ranks, NULL) < 0) {
		health_note_error(run, -EBADMSG);
		return;
	}
	health_pool_report(&(struct pool_check){.run = run, .pool = &pool}, HEALTH_POOL_UNLISTED,
			   KIND(ONLY),
			   "engines hold this pool, but the system database does not list it",
			   &ranks, FIX(IMPORT_POOL, "list it again: " RUN_POOL_IMPORT));
}
