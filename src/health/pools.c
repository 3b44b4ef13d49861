/* Runs the checks of each pool in their order. Those of its space and its self-healing are here. */
#include <stdio.h>

#include "health/closed_containers.h"
#include "health/pool_check_private.h"
#include "health/pool_fixes.h"
#include "health/pool_space.h"

static void
check_incremental(struct health_run *run, const Health__Pool *pool)
{
	if (pool->status->reintegration != HEALTH__POOL_STATUS__REINTEGRATION__INCREMENTAL)
		return;
	health_add(run, HEALTH_POOL_INCREMENTAL,
		   (struct health_finding){
		       .summary =
			   "the pool property reintegration is incremental, so keys that are "
			   "deleted while a rank is out return with it",
		       .fix  = FIX(SET_REINTEGRATION, RUN_POOL_SET_PROP_REINTEGRATION
				   "; then restart the engines, which would crash in a "
				    "reintegration otherwise: " HARM_ROLLING_RESTART),
		       .pool = pool});
}

/* Writes fail when one target is full, so the fullest target counts. */
static void
check_tier(const struct pool_check *c, const Health__PoolTier *tier)
{
	unsigned          percent;
	struct health_fix fix;
	char              summary[HEALTH_TEXT_SIZE];

	if (tier->total_bytes == 0 || health_pool_is_upgrading(c->pool->status))
		return; /* an upgrade frees the old copies at its end */
	percent = health_tier_used_percent(c->pool->status, tier);
	if (percent < HEALTH_NEARLY_FULL_PERCENT)
		return;
	(void)snprintf(summary, sizeof(summary), "the fullest target uses %u%% of its %s%s",
		       percent, tier->nvme ? "NVMe space" : "SCM or metadata space",
		       c->pool->status->single_copy ? "" : ", with the engine's reserves");
	fix = c->pool->status->single_copy
		  ? FIX(EXTEND_POOL,
			"delete data; added ranks take only new containers: " RUN_POOL_EXTEND)
		  : FIX(EXTEND_POOL, "delete data, or add ranks: " RUN_POOL_EXTEND);
	if (health_pool_is_closed(c->pool->status))
		fix = FIX(EXTEND_POOL,
			  "no client can delete data while the pool is closed, but it can get "
			  "more ranks: " RUN_POOL_EXTEND);
	health_pool_add(
	    c, percent >= HEALTH_FULL_PERCENT ? HEALTH_POOL_FULL : HEALTH_POOL_NEARLY_FULL,
	    (struct health_finding){.summary = summary,
				    .fix     = fix,
				    .kind    = tier->nvme ? KIND(NVME_TIER) : KIND(SCM_TIER),
				    .level   = percent / 5});
}

/* Without redundancy an exclusion rebuilds nothing, so waiting for a failed rank is a valid choice. */
static void
check_self_heal(const struct pool_check *c)
{
	const Health__PoolStatus *status = c->pool->status;
	bool waits_by_choice = status->has_rd_fac && status->rd_fac == 0 && !status->excludes;

	if (status->self_heal_off && !c->pool->policy_overridden && !waits_by_choice)
		health_pool_report(
		    c, HEALTH_SELF_HEAL_DISABLED, KIND(NO_SELF_HEAL),
		    "the pool property self_heal lacks exclude or rebuild, so the pool does not "
		    "recover from a failed rank by itself",
		    NULL,
		    rank_set_empty(&c->loss.down)
			? FIX(SET_SELF_HEAL, RUN_POOL_SET_PROP_SELF_HEAL)
			: FIXES(STEP(INSPECT, "first bring back the pool's ranks that are down"),
				STEP(SET_SELF_HEAL, "Only afterwards, or if the pool is to exclude "
						    "them: " HARM_POOL_SET_PROP_SELF_HEAL)));
	if (status->reintegration == HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC)
		health_pool_report(
		    c, HEALTH_SELF_HEAL_DISABLED, KIND(NO_DATA_SYNC),
		    "the pool property reintegration is no_data_sync, so the pool is read-only and "
		    "never rebuilds",
		    NULL,
		    FIX(SET_REINTEGRATION,
			"once its ranks are back in the pool: " RUN_POOL_SET_PROP_REINTEGRATION
			"; " RUN_POOL_REBUILD_START HEALTH_REPEAT_CLAUSE));
}

static void
check_pool(struct pool_check *c)
{
	const Health__PoolStatus *status = c->pool->status;

	if (!health_check_pool_record(c))
		return;
	health_check_closed_containers(c->run, c->pool);
	health_check_data_risks(c->run, c->pool);
	if (status == NULL && health_check_pool_start(c->run, c->pool, &c->loss))
		return;
	health_check_pool_storage(c->run, c->pool, &c->loss);
	health_check_awaited(c->run, c->pool, &c->loss);
	if (!health_check_pool_service(c))
		return;
	health_check_pool_leader(c);
	health_check_failed_drain(c->run, c->pool);
	if (status == NULL) {
		health_check_missing_answers(c->run, c->pool, &c->loss);
		return;
	}
	health_check_pool_label(c);
	health_check_availability(c);
	health_check_pool_targets(c);
	health_check_extension(c->run, c->pool);
	health_check_upgrade(c->run, c->pool);
	health_check_rebuild(c->run, c->pool, &c->loss);
	health_check_default_class(c->run, c->pool);
	check_self_heal(c);
	check_incremental(c->run, c->pool);
	for (size_t i = 0; i < status->n_tiers; i++)
		check_tier(c, status->tiers[i]);
	health_check_missing_answers(c->run, c->pool, &c->loss);
}

void
health_check_pools(struct health_run *run)
{
	if (run->facts->checker_enabled)
		return;
	for (size_t i = 0; i < run->facts->n_pools; i++) {
		struct pool_check c = {
		    .run = run, .pool = run->facts->pools[i], .first_item = run->items.n};

		health_pool_loss_init(&c.loss, run, c.pool, NULL);
		check_pool(&c);
		health_pool_loss_fini(&c.loss);
	}
	for (size_t i = 0; i < run->facts->n_unlisted_pools; i++)
		health_report_unlisted(run, run->facts->unlisted_pools[i]);
}
