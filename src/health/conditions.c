/* Reduces the findings about each pool, and the facts about each rank, to one word. */
#include "health/conditions.h"

#include "health/health_private.h"

const char *
health_condition_name(enum health_pool_condition condition)
{
	static const char *const names[_HEALTH_CONDITION_MAX] = {
	    [HEALTH_CONDITION_UNAVAILABLE]      = "Unavailable",
	    [HEALTH_CONDITION_HELD]             = "Held",
	    [HEALTH_CONDITION_DEGRADED]         = "Degraded",
	    [HEALTH_CONDITION_UNCHECKED]        = "Unchecked",
	    [HEALTH_CONDITION_TARGETS_EXCLUDED] = "TargetsExcluded",
	    [HEALTH_CONDITION_DESTROYING]       = "Destroying",
	    [HEALTH_CONDITION_CREATING]         = "Creating",
	    [HEALTH_CONDITION_READY]            = "Ready",
	};

	return names[condition];
}

bool
health_condition_is_impaired(enum health_pool_condition condition)
{
	return condition <= HEALTH_CONDITION_DEGRADED;
}

/* ---- pools ---- */

static bool
has_targets_out(const Health__Pool *pool)
{
	return pool->status != NULL && pool->status->disabled_targets > 0;
}

/* Health says nothing about a drained rank, or about any pool while the checker is enabled. */
static enum health_pool_condition
condition_without_findings(const Health__SystemFacts *facts, const Health__Pool *pool)
{
	if (str_eq(pool->state, "Creating"))
		return HEALTH_CONDITION_CREATING;
	if (str_eq(pool->state, "Destroying"))
		return HEALTH_CONDITION_DESTROYING;
	if (facts->checker_enabled || pool->status == NULL)
		return HEALTH_CONDITION_UNCHECKED;
	if (has_targets_out(pool))
		return HEALTH_CONDITION_TARGETS_EXCLUDED;
	return pool->status->n_tiers > 0 ? HEALTH_CONDITION_READY : HEALTH_CONDITION_UNCHECKED;
}

/* A pool that has excluded all its absent ranks keeps upstream's word, which scripts know. */
static enum health_pool_condition
condition_of_finding(const Health__Pool *pool, const struct health_item *item)
{
	switch (item->check) {
	case HEALTH_POOL_UNAVAILABLE:
	case HEALTH_POOL_MISSING:
		return HEALTH_CONDITION_UNAVAILABLE;
	case HEALTH_POOL_HELD:
		return HEALTH_CONDITION_HELD;
	case HEALTH_POOL_SHARD_MISSING:
		return HEALTH_CONDITION_DEGRADED;
	case HEALTH_POOL_DEGRADED:
		return has_targets_out(pool) && item->kind != HEALTH_KIND_RANKS_DOWN
			   ? HEALTH_CONDITION_TARGETS_EXCLUDED
			   : HEALTH_CONDITION_DEGRADED;
	default:
		return HEALTH_CONDITION_READY;
	}
}

static void
find_pool_conditions(const Health__SystemFacts *facts, const struct health_report *report,
		     enum health_pool_condition *ret)
{
	size_t at = 0;

	for (size_t i = 0; i < facts->n_pools; i++)
		ret[i] = condition_without_findings(facts, facts->pools[i]);
	vec_foreach (&report->items, item)
		if (health_find_item_pool(facts, item, &at))
			ret[at] = MIN(ret[at], condition_of_finding(facts->pools[at], item));
}

/* ---- ranks ---- */

/* A maintenance stops engines by command, so it does not account for one that has failed. */
static const char *
condition_of_rank(const struct health_run *run, const Health__Rank *rank)
{
	const Health__Engine *engine = health_rank_engine(run, rank);

	if (rank_set_has(&run->maintained_ranks, rank->rank) &&
	    (engine == NULL || engine->state != HEALTH__ENGINE__STATE__FAILED))
		return HEALTH_RANK_IN_MAINTENANCE;
	if (str_eq(rank->state, "joined") && !health_rank_is_up(run, rank))
		return HEALTH_RANK_NOT_ANSWERING;
	return rank->state;
}

int
health_find_conditions(const Health__SystemFacts *facts, const struct health_report *report,
		       struct health_conditions *ret)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};
	struct health_conditions                           found;
	struct health_run                                  run;
	int                                                r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	found.pools = calloc(facts->n_pools + 1, sizeof(*found.pools));
	found.ranks = calloc(facts->n_ranks + 1, sizeof(const char *));
	if (found.pools == NULL || found.ranks == NULL) {
		health_note_error(&run, -ENOMEM);
	} else {
		find_pool_conditions(facts, report, found.pools);
		for (size_t i = 0; i < facts->n_ranks; i++)
			found.ranks[i] = condition_of_rank(&run, facts->ranks[i]);
	}
	r = health_run_finish(&run, &unused);
	if (r < 0)
		health_conditions_fini(&found);
	else
		*ret = found;
	return r;
}

void
health_conditions_fini(struct health_conditions *conditions)
{
	free(conditions->pools);
	free((void *)conditions->ranks);
	*conditions = (struct health_conditions){0};
}
