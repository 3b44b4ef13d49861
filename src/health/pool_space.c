/* How much of a tier's fullest target is unavailable for writes. */
#include "health/pool_space.h"

#include "common/util.h"

/* What upstream's engine keeps back on each target, and leaves out of the free space that it reports. */
#define AGGREGATION_BYTES       (40.0 * MIB)
#define FRAGMENTATION_SHARE     0.05
#define FRAGMENTATION_MIN_BYTES (600.0 * MIB)
#define FRAGMENTATION_MAX_BYTES (6144.0 * MIB)
/* What counts as free when an SCM tier is exhausted by extents of 1 MiB, the default size; measured. */
#define ALLOCATOR_SHARE 0.24

double
health_reserved_bytes(bool nvme, double target_bytes)
{
	double share = MIN(target_bytes * FRAGMENTATION_SHARE, FRAGMENTATION_MAX_BYTES);

	if (nvme)
		return AGGREGATION_BYTES;
	if (target_bytes <= 2 * AGGREGATION_BYTES)
		return 0;
	if (target_bytes >= 2 * (FRAGMENTATION_MIN_BYTES + AGGREGATION_BYTES))
		return MAX(share, FRAGMENTATION_MIN_BYTES);
	return MAX(share, AGGREGATION_BYTES);
}

/*
 * The free space, as reported, at which writes begin to fail. The engine refuses them within the
 * reserve for rebuilds. Without an NVMe tier, the allocator of SCM can run out before.
 */
static double
unusable_bytes(const Health__PoolStatus *status, bool nvme, double target_bytes)
{
	double share = status->space_rb / 100.0;

	if (!nvme && status->n_tiers == 1)
		share = MAX(share, ALLOCATOR_SHARE);
	return MAX(target_bytes * share - health_reserved_bytes(nvme, target_bytes), 0.0);
}

unsigned
health_tier_future_percent(const Health__PoolStatus *status, const Health__PoolTier *tier,
			   double growth)
{
	double total = (double)tier->total_bytes;
	double share = (double)MIN(tier->free_bytes, tier->total_bytes) / total;
	double fixed = 0, unusable = 0; /* shares too */

	if (tier->min_target_free_bytes < tier->mean_target_free_bytes)
		share *= (double)tier->min_target_free_bytes / (double)tier->mean_target_free_bytes;
	if (!status->single_copy && status->total_targets > status->disabled_targets) {
		double target_bytes = total / (status->total_targets - status->disabled_targets);

		unusable = unusable_bytes(status, tier->nvme, target_bytes) / target_bytes;
		fixed    = health_reserved_bytes(tier->nvme, target_bytes) / target_bytes;
	}
	if (fixed > 1 - share) /* this engine keeps back less */
		fixed = 0;
	share -= (1 - share - fixed) * (growth - 1) + unusable;
	return (unsigned)((1 - MAX(share, 0.0)) * 100 + 1e-9);
}

unsigned
health_tier_used_percent(const Health__PoolStatus *status, const Health__PoolTier *tier)
{
	return health_tier_future_percent(status, tier, 1);
}
