/* Finds the pools that have placed their data by a fault domain that a rank no longer has. */
#include <stdio.h>
#include <string.h>

#include "health/health_private.h"
#include "health/pool_usage.h"

static bool
has_pool(const Health__SystemFacts *facts, const Health__FormerDomain *domain, const char *uuid)
{
	size_t lo = 0, hi = domain->n_pools;

	while (lo < hi) {
		size_t mid = lo + (hi - lo) / 2;
		int    order;

		if (domain->pools[mid] >= facts->n_pools)
			return false;
		order = strcmp(facts->pools[domain->pools[mid]]->uuid, uuid);
		if (order == 0)
			return true;
		if (order < 0)
			lo = mid + 1;
		else
			hi = mid;
	}
	return false;
}

const char *
health_former_domain(const struct health_run *run, const Health__Pool *pool,
		     const Health__Rank *rank)
{
	for (size_t i = 0; pool != NULL && i < rank->n_former_domains; i++)
		if (has_pool(run->facts, rank->former_domains[i], pool->uuid))
			return rank->former_domains[i]->fault_domain;
	return NULL;
}

bool
health_has_former_domains(const struct health_run *run, const Health__Pool *pool)
{
	vec_foreach (&run->edited_ranks, rank)
		if (health_former_domain(run, pool, *rank) != NULL)
			return true;
	return false;
}

/* A rank that is out of the pool counts too, because it returns to its old place. */
static void
check_pool(struct health_run *run, const Health__Pool *pool)
{
	_cleanup_(rank_set_fini) struct rank_set own = RANK_SET_INIT, changed = RANK_SET_INIT;
	const Health__Rank                      *first = NULL;
	char                                     summary[HEALTH_TEXT_SIZE];

	health_note_error(run, health_pool_ranks(pool->status, &own));
	vec_foreach (&run->edited_ranks, rank) {
		if (!rank_set_has(&own, (*rank)->rank) ||
		    health_former_domain(run, pool, *rank) == NULL)
			continue;
		first = first ?: *rank;
		health_note_error(run, rank_set_add(&changed, (*rank)->rank));
	}
	if (first == NULL)
		return;
	(void)snprintf(summary, sizeof(summary),
		       "the pool keeps its data placed by former fault domains: %srank %u is in "
		       "%.200s now, but in %.200s for the pool",
		       rank_set_count(&changed) > 1 ? "for example, " : "", first->rank,
		       first->fault_domain, health_former_domain(run, pool, first));
	health_add(
	    run, HEALTH_FAULT_DOMAIN_CHANGED,
	    (struct health_finding){
		.summary = summary,
		.fix     = FIX(EDIT_CONFIG,
			       "set fault_path to the former domain on the hosts of these ranks; "
				   "then " HEALTH_FIX_RESTART
			       ". To keep the new domains, copy the data into a new pool"),
		.ranks   = &changed,
		.pool    = pool});
}

/* Other checks report a pool that does not answer. */
void
health_check_fault_domains(struct health_run *run)
{
	for (size_t i = 0; run->edited_ranks.n > 0 && i < run->facts->n_pools; i++)
		if (run->facts->pools[i]->status != NULL)
			check_pool(run, run->facts->pools[i]);
}
