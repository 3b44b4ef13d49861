/* Interprets a pool's lists of ranks. */
#include "health/pool_usage.h"

#include "common/str.h"
#include "health/rank_sets.h"

#define RANKS(name) _cleanup_(rank_set_fini) struct rank_set name = RANK_SET_INIT

int
health_whole_ranks(const Health__PoolStatus *status, struct rank_set *ret)
{
	return health_ranks_parse(ret, status->enabled_ranks);
}

int
health_new_ranks(const Health__PoolStatus *status, struct rank_set *ret)
{
	return health_ranks_parse(ret, status->new_ranks);
}

/* The ranks that total_targets counts. */
static int
counted_ranks(const Health__PoolStatus *status, struct rank_set *ret)
{
	RANKS(disabled);

	return health_whole_ranks(status, ret)
		   ?: health_ranks_parse(&disabled, status->disabled_ranks) ?: rank_set_merge(ret, &disabled);
}

int
health_pool_ranks(const Health__PoolStatus *status, struct rank_set *ret)
{
	RANKS(unadded);

	return counted_ranks(status, ret)
		   ?: health_new_ranks(status, &unadded) ?: rank_set_merge(ret, &unadded);
}

int
health_used_ranks(const Health__PoolStatus *status, struct rank_set *ret)
{
	RANKS(partial);
	uint64_t n_partial, n_out;
	int      r =
            health_whole_ranks(status, ret)
		     ?: health_ranks_parse(&partial, status->has_partial_ranks ? status->partial_ranks
									       : status->disabled_ranks);

	if (r < 0)
		return r;
	/* Without that list, the counts still show whether every disabled rank is wholly out. */
	n_partial = rank_set_count(&partial);
	n_out     = MAX((uint64_t)status->disabled_targets, n_partial); /* at least one on each */
	if (!status->has_partial_ranks &&
	    n_out * (rank_set_count(ret) + n_partial) >= status->total_targets * n_partial)
		return 0;
	return rank_set_merge(ret, &partial);
}

int
health_used_among(const Health__PoolStatus *status, const struct rank_set *ranks,
		  struct rank_set *ret)
{
	RANKS(used);

	rank_set_fini(ret);
	return health_used_ranks(status, &used) ?: rank_set_intersect(&used, ranks, ret);
}

int
health_out_among(const Health__PoolStatus *status, const struct rank_set *ranks,
		 struct rank_set *ret)
{
	RANKS(disabled);
	RANKS(used);

	rank_set_fini(ret);
	return health_ranks_parse(&disabled, status->disabled_ranks)
		   ?: rank_set_intersect(&disabled, ranks, ret)
		   ?: health_used_ranks(status, &used) ?: health_ranks_remove(ret, &used);
}

int
health_unused_among(const Health__PoolStatus *status, const struct rank_set *ranks,
		    struct rank_set *ret)
{
	RANKS(used);

	rank_set_fini(ret);
	return health_used_ranks(status, &used)
		   ?: rank_set_copy(ret, ranks) ?: health_ranks_remove(ret, &used);
}

uint32_t
health_targets_per_rank(const Health__PoolStatus *status)
{
	RANKS(ranks);

	if (counted_ranks(status, &ranks) < 0 || rank_set_empty(&ranks))
		return 0;
	return (uint32_t)(status->total_targets / rank_set_count(&ranks));
}

const char *
health_partial_targets(const Health__PoolStatus *status, uint32_t rank)
{
	for (size_t i = 0; i < status->n_partial_targets; i++)
		if (status->partial_targets[i]->rank == rank)
			return status->partial_targets[i]->targets;
	return NULL;
}

int
health_out_targets(const Health__PoolStatus *status, uint32_t rank, struct rank_set *ret)
{
	RANKS(whole);
	RANKS(used);
	RANKS(in_use);
	const char *partial = health_partial_targets(status, rank);
	uint32_t    n       = health_targets_per_rank(status);
	int         r = health_whole_ranks(status, &whole) ?: health_used_ranks(status, &used);

	rank_set_fini(ret);
	if (r < 0 || rank_set_has(&whole, rank))
		return r;
	if (n == 0 || (partial == NULL && rank_set_has(&used, rank)))
		return -ENODATA;
	return health_ranks_parse(&in_use, partial ?: "")
		   ?: rank_set_add_range(ret, 0, n - 1) ?: health_ranks_remove(ret, &in_use);
}

/* The other disabled ranks may be new, and then have no target out. */
uint32_t
health_max_targets_out(const Health__PoolStatus *status, uint32_t rank)
{
	RANKS(disabled);

	if (health_ranks_parse(&disabled, status->disabled_ranks) < 0)
		return UINT32_MAX;
	return rank_set_has(&disabled, rank) ? status->disabled_targets : 0;
}

int
health_blocking_ranks(const Health__PoolStatus *status, health_rank_runs_fn runs, const void *arg,
		      struct rank_set *ret)
{
	RANKS(used);
	RANKS(disabled);
	int r = health_ranks_parse(ret, status->dead_ranks)
		    ?: health_whole_ranks(status, &used) ?: health_ranks_parse(&disabled, status->disabled_ranks);

	/* Of several disabled ranks, any may be new. */
	if (r == 0 && rank_set_count(&disabled) == 1 && status->disabled_targets > 0 &&
	    status->disabled_targets < health_targets_per_rank(status))
		r = rank_set_merge(&used, &disabled);
	for (uint64_t rank = 0; r == 0 && runs != NULL && rank_set_next(&used, &rank); rank++)
		if (!runs((uint32_t)rank, arg))
			r = rank_set_add(ret, (uint32_t)rank);
	return r;
}

Health__PoolStatus
health_status_of_query(const Mgmt__PoolQueryResp *resp)
{
	Health__PoolStatus status = HEALTH__POOL_STATUS__INIT;

	status.total_targets    = resp->total_targets;
	status.disabled_targets = resp->disabled_targets;
	status.enabled_ranks    = resp->enabled_ranks;
	status.disabled_ranks   = resp->disabled_ranks;
	status.dead_ranks       = resp->dead_ranks;
	return status;
}
