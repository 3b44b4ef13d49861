/*
 * The second object layout places each shard anew, so on N targets a shard keeps its place with a
 * chance of 1 in N. For each shard that moves, the engine copies the data of all groups of its object.
 * An object has 1 to N groups, and the control plane cannot see which classes a pool uses.
 * The old copies are freed only at the end. The copies may use the reserve of space_rb.
 */
#include "control/pool/upgrade_space.h"

#include <assert.h>

#include "common/util.h"
#include "health/pool_space.h"

/* Chance decides which shards move, so only this share of the expected copies is counted on. */
#define CERTAIN_SHARE 0.9
/* A copy of metadata lacks the records of old transactions, so it can be much smaller. */
#define CERTAIN_METADATA_SHARE 0.5

static struct ctl_upgrade_space
judge_tier(const struct daosctl_pool *pool, size_t index, bool may_hold_garbage)
{
	const struct daosctl_pool_tier *tier    = &pool->tiers[index];
	double                          targets = pool->active_targets;
	double                          size    = (double)tier->total / targets;
	double                          usable  = size - health_reserved_bytes(index > 0, size);
	double used    = targets > 1 ? MAX(usable * targets - (double)tier->free, 0.0) : 0;
	double least   = used * (1 - 1 / targets);
	double certain = least * (index > 0 ? CERTAIN_SHARE : CERTAIN_METADATA_SHARE);
	struct ctl_upgrade_space space = {.tier        = index,
					  .least_bytes = (uint64_t)least,
					  .most_bytes =
					      (uint64_t)MIN(used * targets, (double)INT64_MAX),
					  .free_bytes = tier->free};

	if (certain > (double)tier->free && !may_hold_garbage)
		space.fit = CTL_UPGRADE_DOES_NOT_FIT;
	else if (used > (double)tier->min) /* at worst, each target gets a copy of everything */
		space.fit = CTL_UPGRADE_MAY_NOT_FIT;
	return space;
}

struct ctl_upgrade_space
ctl_upgrade_judge_space(const struct daosctl_pool *pool, bool may_hold_garbage)
{
	struct ctl_upgrade_space worst;

	assert(pool->n_tiers > 0 && pool->active_targets > 0);
	worst = judge_tier(pool, 0, may_hold_garbage);
	for (size_t i = 1; i < pool->n_tiers; i++) {
		struct ctl_upgrade_space space = judge_tier(pool, i, may_hold_garbage);

		if (pool->tiers[i].total > 0 && space.fit >= worst.fit)
			worst = space;
	}
	return worst;
}
