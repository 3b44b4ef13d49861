/* Reports a pool's rebuild that runs, is delayed or has failed. */
#include <stdio.h>

#include "common/der.h"
#include "health/health_private.h"

#define KIND(name)         HEALTH_KIND_##name
#define FIX_FOLLOW_REBUILD FIX(WAIT, "wait; to follow the rebuild: " RUN_POOL_QUERY)
/* The two lines of the log are those of DEFECT_UNCANCELLED_SENDS and DEFECT_LOST_FETCHES. */
#define FIX_UNMOVED                                                                                \
	FIX(INSPECT, "a large scan, or the rebuilds of other pools, can take that long. But if "   \
		     "engines log \"ec aggregate still active\" or \"res watchdog\", the rebuild " \
		     "has stalled: see \"Stale connections\" in docs/engine-faults.md")

#define UNMOVED_MIN_S (20 * 60) /* TCP has given up a dead host by then */

struct rebuild_check {
	struct health_run             *run;
	const Health__Pool            *pool;
	const struct health_pool_loss *loss;
};

static void
report(const struct rebuild_check *c, enum health_check check, enum health_kind kind,
       const char *summary, const struct rank_set *ranks, struct health_fix fix)
{
	health_add(
	    c->run, check,
	    (struct health_finding){
		.pool = c->pool, .summary = summary, .fix = fix, .ranks = ranks, .kind = kind});
}

static struct health_fix
fix_for_failing_rebuild(const Health__PoolStatus *status)
{
	int32_t error = status->rebuild_error;

	if (error == -DER_NOSPACE && health_pool_is_closed(status))
		return FIX(INSPECT, "no client can free space while the pool is closed, so "
				    "first " HEALTH_FOLLOW_FAILED_UPGRADE);
	if (error == -DER_NOSPACE)
		return FIX(INSPECT, "free space on the pool's ranks, for example by destroying a "
				    "container that is not needed; the next retry then uses it");
	if (error == -DER_INVAL)
		return FIX(
		    INSPECT,
		    "if the engines log \"Akey punch is not supported\", restart them with "
		    "corrections. Destroying the pool's snapshots also ends the failures, but has "
		    "a risk; see \"Failing rebuilds\" in docs/uncorrected-engines.md. For other "
		    "causes no remedy is known");
	if (error == -DER_SHUTDOWN)
		return FIX(INSPECT,
			   "if a returning rank logs \"failed to destroy\", stop and start "
			   "that rank, and reintegrate it, as in \"Racing opens\" in "
			   "docs/uncorrected-engines.md. For other causes no remedy is known");
	return FIX(INSPECT, "no remedy is known for this error; the engine logs name its cause");
}

static void
report_failing_rebuild(const struct rebuild_check *c)
{
	int32_t error = c->pool->status->rebuild_error;
	char    summary[HEALTH_TEXT_SIZE];

	(void)marks_snprintf(summary, sizeof(summary), "the rebuild fails again and again with %s",
			     der_name(error));
	report(c, HEALTH_POOL_REBUILD_FAILED, KIND(ONLY), summary, NULL,
	       fix_for_failing_rebuild(c->pool->status));
}

/* The engine shows DER_STALE between a rebuild that it has cancelled and the next attempt. */
static bool
has_restarted(const Health__PoolStatus *status)
{
	return status->rebuild_restarted || status->rebuild_error == -DER_STALE;
}

/* The cleanup after a rebuild shows no progress either, but nothing waits for it. */
static bool
may_have_stalled(const struct rebuild_check *c)
{
	const Health__PoolStatus *status = c->pool->status;

	return status->rebuild_unmoved_s >= UNMOVED_MIN_S &&
	       (status->degraded || status->fills_targets ||
		health_pool_is_draining(c->run, c->pool));
}

/* The pool shows it as running also after delay_rebuild has left its self_heal. */
static bool
may_be_delayed(const struct rebuild_check *c)
{
	const Health__PoolStatus *status = c->pool->status;

	return !rank_set_empty(&c->loss->unrebuilt) && !c->pool->policy_overridden &&
	       !has_restarted(status);
}

/* With the ranks that a maintenance drains or reintegrates, which makes it a result of that. */
static void
find_moving_ranks(const struct rebuild_check *c, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT;

	if (!rank_set_empty(&c->run->moving_ranks) &&
	    health_ranks_within(&c->loss->unrebuilt, &c->run->moving_ranks))
		health_note_error(c->run,
				  health_pool_ranks(c->pool->status, &all)
				      ?: rank_set_intersect(&all, &c->run->moving_ranks, ret));
}

static void
report_running_rebuild(const struct rebuild_check *c)
{
	_cleanup_(rank_set_fini) struct rank_set moving = RANK_SET_INIT;
	const Health__PoolStatus                *status = c->pool->status;
	char                                     summary[HEALTH_TEXT_SIZE], unmoved[64] = "";
	struct health_finding                    finding = {.pool    = c->pool,
							    .summary = summary,
							    .fix     = FIX_FOLLOW_REBUILD,
							    .ranks   = &moving,
							    .kind    = KIND(REBUILD_RUNNING)};

	if (may_have_stalled(c)) {
		(void)snprintf(unmoved, sizeof(unmoved), "; nothing has moved for %u minutes",
			       status->rebuild_unmoved_s / 60);
		finding.fix   = FIX_UNMOVED;
		finding.level = 1; /* it ends a mute of the running rebuild */
	}
	if (may_be_delayed(c))
		finding.fix.steps[1] = (struct health_step)STEP(
		    START_REBUILD, "If it stays at 0 objects, it may have been delayed "
				   "earlier: " RUN_POOL_REBUILD_START);
	if (!may_have_stalled(c) &&
	    (rank_set_empty(&c->loss->unrebuilt) || c->pool->policy_overridden))
		find_moving_ranks(c, &moving);
	(void)snprintf(summary, sizeof(summary), "a rebuild is running%s%s",
		       has_restarted(status) ? ", and has had to start again" : "", unmoved);
	health_add(c->run, HEALTH_POOL_REBUILDING, finding);
}

static void
check_rebuild(const struct rebuild_check *c)
{
	Health__PoolStatus__Rebuild state = c->pool->status->rebuild;
	int32_t                     error = c->pool->status->rebuild_error;
	char                        summary[HEALTH_TEXT_SIZE];

	if (!c->pool->status->degraded && (health_pool_is_upgrading(c->pool->status) ||
					   !health_pool_has_rebuild(c->pool->status)))
		return; /* none, or that of an upgrade, which pool_upgrade.c reports */
	if (c->pool->status->rebuild_keeps_failing) {
		report_failing_rebuild(c);
		return;
	}
	if (health_rebuild_is_delayed(c->run, c->pool))
		return;
	if (health_rebuild_awaits_command(c->pool)) {
		report(
		    c, HEALTH_POOL_REBUILDING, KIND(REBUILD_DELAYED),
		    "the rebuild is delayed by the pool property self_heal, and does not start by "
		    "itself",
		    NULL,
		    FIX(SET_SELF_HEAL, RUN_POOL_SET_PROP_SELF_HEAL "; " RUN_POOL_REBUILD_START));
		return;
	}
	if (state == HEALTH__POOL_STATUS__REBUILD__BUSY && (error == 0 || error == -DER_STALE)) {
		report_running_rebuild(c);
		return;
	}
	(void)marks_snprintf(summary, sizeof(summary), "%s%s%s",
			     state != HEALTH__POOL_STATUS__REBUILD__BUSY
				 ? "the rebuild has failed"
				 : "the engine retries a rebuild that failed",
			     error != 0 ? " with " : "", error != 0 ? der_name(error) : "");
	if (state == HEALTH__POOL_STATUS__REBUILD__BUSY)
		report(c, HEALTH_POOL_REBUILDING, KIND(REBUILD_RETRIED), summary, NULL,
		       FIX_FOLLOW_REBUILD);
	else if (state == HEALTH__POOL_STATUS__REBUILD__STOPPED)
		report(c, HEALTH_POOL_REBUILDING, KIND(REBUILD_STOPPED), "the rebuild was stopped",
		       NULL, FIX(START_REBUILD, RUN_POOL_REBUILD_START));
	else if (state != HEALTH__POOL_STATUS__REBUILD__IDLE)
		report(c, HEALTH_POOL_REBUILD_FAILED, KIND(ONLY), summary, NULL,
		       FIX(START_REBUILD, "remove the cause that the engine logs name; "
					  "then: " RUN_POOL_REBUILD_START));
}

void
health_check_rebuild(struct health_run *run, const Health__Pool *pool,
		     const struct health_pool_loss *loss)
{
	check_rebuild(&(struct rebuild_check){run, pool, loss});
}
