/* The facts name a pool by its index, which is much shorter than its UUID. */
#include "server/health/former_domains.h"

#include "server/request/message.h"

static void *
keep(struct srv_domain_facts *memory, void *block)
{
	if (block == NULL || vec_push(&memory->blocks, block) == 0)
		return block;
	free(block);
	return NULL;
}

static int
add_to_rank(struct srv_domain_facts *memory, const Sysdb__FormerDomains *stored,
	    struct sys_pools pools, Health__Rank *rank)
{
	rank->former_domains =
	    keep(memory, srv_make_rows(stored->n_domains, sizeof(Health__FormerDomain)));
	if (rank->former_domains == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < stored->n_domains; i++) {
		Health__FormerDomain *row = rank->former_domains[rank->n_former_domains];

		health__former_domain__init(row);
		row->fault_domain = stored->domains[i]->fault_domain;
		row->pools        = keep(memory, calloc(pools.n + 1, sizeof(*row->pools)));
		if (row->pools == NULL)
			return -ENOMEM;
		for (size_t k = 0; k < pools.n; k++)
			if (sys_former_domain_has_pool(stored->domains[i], &pools.v[k]->uuid))
				row->pools[row->n_pools++] = (uint32_t)k;
		rank->n_former_domains += row->n_pools > 0;
	}
	return 0;
}

int
srv_domain_facts_add(struct srv_domain_facts *memory, const struct sys_db *db,
		     const Health__SystemFacts *facts)
{
	int r = sys_former_domains_read(db, &memory->table);

	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++) {
		const Sysdb__FormerDomains *stored =
		    sys_former_domains_of(&memory->table, facts->ranks[i]->rank);

		if (stored != NULL)
			r = add_to_rank(memory, stored, sys_db_pools(db), facts->ranks[i]);
	}
	return r;
}

void
srv_domain_facts_fini(struct srv_domain_facts *memory)
{
	vec_free_all(&memory->blocks);
	sys_former_domains_fini(&memory->table);
}
