/*
 * Upstream's engine closes a pool when its upgrade begins, and a failure leaves it closed. The
 * property upgrade_status shows that also after a restart. spec/pool-upgrade.md has the facts.
 */
#include <stdio.h>

#include "common/der.h"
#include "health/daos26.h"
#include "health/health_private.h"

#define FIX_WAIT_FOR_UPGRADE                                                                       \
	FIX(WAIT, "keep its ranks running, and wait; to follow the upgrade: " RUN_POOL_QUERY)

bool
health_pool_is_upgrading(const Health__PoolStatus *status)
{
	return status->upgrade == HEALTH__POOL_STATUS__UPGRADE__IN_PROGRESS;
}

static bool
has_failed(const Health__PoolStatus *status)
{
	return status->upgrade == HEALTH__POOL_STATUS__UPGRADE__UPGRADE_FAILED;
}

bool
health_pool_is_closed(const Health__PoolStatus *status)
{
	return health_pool_is_upgrading(status) || has_failed(status);
}

static bool
shows_upgrade_error(const Health__PoolStatus *status)
{
	return has_failed(status) && !status->degraded && status->rebuild_error != 0;
}

bool
health_pool_has_rebuild(const Health__PoolStatus *status)
{
	return status->rebuild != HEALTH__POOL_STATUS__REBUILD__IDLE &&
	       !shows_upgrade_error(status);
}

/* ---- problems ---- */

static void
report(struct health_run *run, const Health__Pool *pool, enum health_kind kind, const char *summary,
       struct health_fix fix)
{
	health_add(run, HEALTH_POOL_UNAVAILABLE,
		   (struct health_finding){.summary = summary,
					   .fix     = fix,
					   .pool    = pool,
					   .kind    = kind,
					   .effect  = HEALTH_EFFECT_WITHOUT_CAUSE});
}

static void
report_failure(struct health_run *run, const Health__Pool *pool)
{
	const char *error =
	    shows_upgrade_error(pool->status) ? der_name(pool->status->rebuild_error) : NULL;
	char summary[HEALTH_TEXT_SIZE];

	(void)snprintf(summary, sizeof(summary),
		       "its upgrade has failed%s%s, so the pool is closed to all clients, unless "
		       "the checker has reopened it since",
		       error != NULL ? " with " : "", error ?: "");
	report(run, pool, HEALTH_KIND_UPGRADE_FAILED, summary,
	       FIXES(STEP(INSPECT,
			  "stop none of its ranks until the engine has removed the copies. To see "
			  "when it has, and to reopen the pool, " HEALTH_FOLLOW_FAILED_UPGRADE),
		     STEP(UPGRADE_POOL,
			  "If no rank stopped before then, repeat the upgrade, for "
			  "which corrected engines need no space: " RUN_POOL_UPGRADE_WAIT)));
}

/* No answer of the engine shows whether the checker has reopened a pool. */
void
health_check_upgrade(struct health_run *run, const Health__Pool *pool)
{
	if (health_pool_is_upgrading(pool->status))
		report(
		    run, pool, HEALTH_KIND_UPGRADING,
		    "its upgrade is in progress, and the pool is closed to all clients until that "
		    "has succeeded",
		    FIX_WAIT_FOR_UPGRADE);
	else if (has_failed(pool->status))
		report_failure(run, pool);
}

/* The cleanup after a failure must not be interrupted either, but no answer of the pool shows it. */
bool
health_check_upgrade_stop(struct health_run *run, const Health__Pool *pool)
{
	if (!health_pool_is_upgrading(pool->status))
		return true;
	health_add_reason(run, "STOP_POOL_REBUILDING",
			  (struct health_finding){
			      .summary = "the pool's upgrade is in progress; if it is interrupted, "
					 "the engines can crash at each start",
			      .fix     = FIX_WAIT_FOR_UPGRADE,
			      .pool    = pool});
	return false;
}

/* ---- notes ---- */

int
health_note_layouts(const Health__SystemFacts *facts, struct health_report *report)
{
	report->notes[HEALTH_NOTE_OLD_LAYOUT] = (struct health_note){
	    .id      = "POOL_OLD_LAYOUT",
	    .summary = "the pools work, but have the layout of an earlier DAOS release",
	    .advice  = "they need no upgrade, which locks out the clients of that release and "
		       "cannot be undone; see \"Upgrade a pool\" in docs/pools.md"};
	if (health_daos26_patch(facts) >= 0)
		report->notes[HEALTH_NOTE_OLD_LAYOUT].advice =
		    "they need no upgrade, which can damage their files and cannot be undone; see "
		    "\"Before you begin\" in docs/from-2.6.md";
	report->notes[HEALTH_NOTE_TOO_OLD_LAYOUT] = (struct health_note){
	    .id      = "POOL_LAYOUT_TOO_OLD",
	    .summary = "the pools are more than one layout behind their engines, which cannot "
		       "upgrade them",
	    .advice  = "keep using them as they are, or copy their data to new pools"};
	for (size_t i = 0; i < facts->n_pools; i++) {
		const Health__PoolStatus *status = facts->pools[i]->status;
		enum health_note_kind     kind;

		if (status == NULL || status->layout >= status->newest_layout ||
		    health_pool_is_closed(status))
			continue;
		kind = status->newest_layout - status->layout > 1 ? HEALTH_NOTE_TOO_OLD_LAYOUT
								  : HEALTH_NOTE_OLD_LAYOUT;
		if (vec_push(&report->notes[kind].pools, health_pool_name(facts->pools[i])) < 0)
			return -ENOMEM;
	}
	return 0;
}
