/* Collects the targets that a host's facts rule out. */
#include "health/drive_targets.h"

#include "common/str.h"
#include "health/rank_sets.h"

int
health_find_blocked_targets(const Health__HostFacts *host, uint32_t rank,
			    struct health_blocked_targets *ret)
{
	int r = 0;

	for (size_t i = 0; r == 0 && host != NULL && i < host->n_faulty_devices; i++) {
		const Health__FaultyDevice *device = host->faulty_devices[i];
		bool                        all    = device->is_system || !device->has_targets;

		if (device->rank != rank || device->kind == HEALTH__FAULTY_DEVICE__KIND__EMBEDDED)
			continue;
		if (all || (!ret->all && !str_empty(device->targets)))
			ret->device = device;
		ret->all |= all;
		r = health_ranks_add(&ret->faulty, device->targets);
	}
	for (size_t i = 0; r == 0 && host != NULL && i < host->n_unopened_targets; i++)
		if (host->unopened_targets[i]->rank == rank)
			r = health_ranks_add(&ret->unopened, host->unopened_targets[i]->targets);
	return r ?: health_ranks_remove(&ret->unopened, &ret->faulty);
}

void
health_blocked_targets_fini(struct health_blocked_targets *b)
{
	rank_set_fini(&b->faulty);
	rank_set_fini(&b->unopened);
}

bool
health_blocks_any(const struct health_blocked_targets *b)
{
	return b->device != NULL || !rank_set_empty(&b->unopened);
}

int
health_remove_blocked(struct rank_set *targets, const struct health_blocked_targets *b)
{
	if (b->all)
		rank_set_fini(targets);
	return health_ranks_remove(targets, &b->faulty)
		   ?: health_ranks_remove(targets, &b->unopened);
}
