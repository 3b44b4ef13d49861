/*
 * The ranks that a pool can have, for when its service cannot be asked. The database does not record
 * extensions, so this is known only of pools that this server has created or examined since it became
 * the leader. It sees each later extension.
 */
#include "common/ranks.h"
#include "server/pools/pool_private.h"

static struct srv_pool_extent *
find(const struct srv_pools *s, const struct uuid *pool)
{
	vec_foreach (&s->extents, x)
		if (str_eq(x->pool.s, pool->s))
			return x;
	return NULL;
}

static void
drop(struct srv_pools *s, size_t i)
{
	rank_set_fini(&s->extents.v[i].ranks);
	vec_remove(&s->extents, i);
}

/* NULL without memory: the pool's ranks then stay unknown. */
static struct srv_pool_extent *
find_or_add(struct srv_pools *s, const struct uuid *pool)
{
	const struct sys_db    *db = srv_db_get(s->database);
	struct srv_pool_extent *x  = find(s, pool);

	if (x != NULL)
		return x;
	for (size_t i = s->extents.n; i-- > 0;)
		if (db == NULL || sys_db_pool(db, &s->extents.v[i].pool) == NULL)
			drop(s, i);
	if (vec_push(&s->extents, ((struct srv_pool_extent){.pool = *pool})) < 0)
		return NULL;
	return &s->extents.v[s->extents.n - 1];
}

void
srv_pool_note_extension(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
			size_t n)
{
	struct srv_pool_extent *x = find_or_add(s, pool);

	if (x != NULL && rank_set_add_array(&x->ranks, ranks, n) < 0)
		x->is_whole = false;
}

void
srv_pool_note_creation(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
		       size_t n)
{
	struct srv_pool_extent *x = find_or_add(s, pool);

	if (x != NULL)
		x->is_whole = rank_set_add_array(&x->ranks, ranks, n) == 0;
}

void
srv_pools_note_map(struct srv_pools *s, const struct uuid *pool, const struct rank_set *ranks)
{
	struct srv_pool_extent *x = find_or_add(s, pool);

	if (x != NULL)
		x->is_whole = !rank_set_empty(ranks) && rank_set_merge(&x->ranks, ranks) == 0;
}

void
srv_pool_forget_extents(void *arg)
{
	struct srv_pools *s = arg;

	vec_foreach (&s->extents, x)
		rank_set_fini(&x->ranks);
	vec_fini(&s->extents);
}

bool
srv_pools_may_use(const struct srv_pools *s, const uint32_t *ranks, size_t n)
{
	struct sys_pools pools = sys_db_pools(srv_db_get(s->database));

	for (size_t i = 0; i < pools.n; i++) {
		const struct srv_pool_extent *x = find(s, &pools.v[i]->uuid);

		for (size_t k = 0; k < n; k++)
			if (x == NULL || !x->is_whole || rank_set_has(&x->ranks, ranks[k]))
				return true;
	}
	return false;
}
