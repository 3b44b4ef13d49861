/* Which pools each host has. A pool that did not answer counts apart, on each host that may have it. */
#include "control/health/host_view_private.h"
#include "health/pool_usage.h"

struct pool_ranks {
	struct rank_set used,
	    all; /* if the pool did not answer, `all` has those that are possible */
};

static void
pool_ranks_fini(struct pool_ranks *ranks)
{
	rank_set_fini(&ranks->used);
	rank_set_fini(&ranks->all);
}

static int
find_possible_ranks(const Health__SystemFacts *facts, const Health__Pool *pool,
		    struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT;
	int                                      r      = 0;

	if (!str_empty(pool->possible_ranks))
		return rank_set_parse(ret, pool->possible_ranks, NULL) < 0 ? -EBADMSG : 0;
	if (rank_set_parse(&absent, pool->ranks_without_directory, NULL) < 0)
		return -EBADMSG;
	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
		if (!rank_set_has(&absent, facts->ranks[i]->rank))
			r = rank_set_add(ret, facts->ranks[i]->rank);
	return r;
}

static int
find_ranks(const Health__SystemFacts *facts, const Health__Pool *pool, struct pool_ranks *ret)
{
	if (pool->status == NULL)
		return find_possible_ranks(facts, pool, &ret->all);
	return health_used_ranks(pool->status, &ret->used)
		   ?: health_pool_ranks(pool->status, &ret->all);
}

static bool
has_rank_in(const Admin__HostSummary *row, const struct rank_set *ranks)
{
	for (size_t i = 0; i < row->n_ranks; i++)
		if (rank_set_has(ranks, row->ranks[i]->rank))
			return true;
	return false;
}

static int
list_pool(struct ctl_host_view *v, Admin__HostSummary *row, size_t index,
	  const struct pool_ranks *ranks)
{
	const Health__Pool *pool    = v->facts->pools[index];
	Admin__HostDetails *details = row->details;
	Admin__HostPool    *entry   = ctl_host_view_message(v, &admin__host_pool__descriptor);
	uint32_t           *lists   = ctl_arena_alloc(v->memory, 3 * row->n_ranks, sizeof(*lists));

	if (details->pools == NULL)
		details->pools =
		    ctl_arena_alloc(v->memory, v->facts->n_pools, sizeof(Admin__HostPool *));
	if (entry == NULL || lists == NULL || details->pools == NULL)
		return -ENOMEM;
	entry->uuid           = pool->uuid;
	entry->label          = pool->label;
	entry->condition      = TEXT(health_condition_name(v->conditions->pools[index]));
	entry->checked        = pool->status != NULL;
	entry->ranks          = lists;
	entry->excluded_ranks = lists + row->n_ranks;
	entry->service_ranks  = lists + 2 * row->n_ranks;
	for (size_t i = 0; i < row->n_ranks; i++) {
		uint32_t rank = row->ranks[i]->rank;

		if (rank_set_has(&ranks->used, rank))
			entry->ranks[entry->n_ranks++] = rank;
		else if (entry->checked && rank_set_has(&ranks->all, rank))
			entry->excluded_ranks[entry->n_excluded_ranks++] = rank;
		if (rank_is_among(rank, pool->service_ranks, pool->n_service_ranks))
			entry->service_ranks[entry->n_service_ranks++] = rank;
	}
	details->pools[details->n_pools++] = entry;
	return 0;
}

static int
add_pool(struct ctl_host_view *v, size_t index)
{
	_cleanup_(pool_ranks_fini) struct pool_ranks ranks = {0};
	const Health__Pool                          *pool  = v->facts->pools[index];
	int                                          r     = find_ranks(v->facts, pool, &ranks);

	for (size_t i = 0; r == 0 && i < v->facts->n_hosts; i++) {
		Admin__HostSummary *row = v->rows[i];

		if (row == NULL || !has_rank_in(row, &ranks.all))
			continue;
		if (pool->status == NULL)
			row->unchecked_pool_count++;
		else if (has_rank_in(row, &ranks.used))
			row->pool_count++;
		if (row->details != NULL)
			r = list_pool(v, row, index, &ranks);
	}
	return r;
}

int
ctl_host_view_add_pools(struct ctl_host_view *v)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < v->facts->n_pools; i++)
		r = add_pool(v, i);
	return r;
}
