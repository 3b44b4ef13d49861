/*
 * The ranks that a pool can have, for when its service cannot be asked. The database does not record
 * extensions, so this is known only of pools that this server has created or examined since it became
 * the leader. It sees each later extension.
 */
#include <string.h>

#include "common/ranks.h"
#include "common/sorted.h"
#include "health/pool_probe.h"
#include "server/pools/pool_private.h"
#include "server/space/space.h"
#include "system/former_domains.h"

/* The index of the pool's entry, or else of the first one after it. */
static size_t
position(const struct srv_pools *s, const struct uuid *pool)
{
	return sorted_position(i, s->extents.n, strcmp(s->extents.v[i].pool.s, pool->s) < 0);
}

static struct srv_pool_extent *
find(const struct srv_pools *s, const struct uuid *pool)
{
	size_t at = position(s, pool);

	return at < s->extents.n && str_eq(s->extents.v[at].pool.s, pool->s) ? &s->extents.v[at]
									     : NULL;
}

/* It waits until half of the entries are outdated, so that a new pool costs no pass over all. */
static void
drop_destroyed(struct srv_pools *s)
{
	const struct sys_db *db   = srv_db_get(s->database);
	size_t               kept = 0;

	if (db != NULL && s->extents.n < 2 * sys_db_pools(db).n)
		return;
	vec_foreach (&s->extents, x)
		if (db != NULL && sys_db_pool(db, &x->pool) != NULL)
			s->extents.v[kept++] = *x;
		else
			rank_set_fini(&x->ranks);
	s->extents.n = kept;
}

/* NULL without memory: the pool's ranks then stay unknown. */
static struct srv_pool_extent *
find_or_add(struct srv_pools *s, const struct uuid *pool)
{
	struct srv_pool_extent *x = find(s, pool);
	size_t                  at;

	if (x != NULL)
		return x;
	drop_destroyed(s);
	if (vec_reserve(&s->extents, s->extents.n + 1) < 0)
		return NULL;
	at = position(s, pool);
	x  = &s->extents.v[at];
	memmove(x + 1, x, (s->extents.n++ - at) * sizeof(*x));
	*x = (struct srv_pool_extent){.pool = *pool};
	return x;
}

void
srv_pool_note_extension(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
			size_t n)
{
	struct srv_pool_extent *x = find_or_add(s, pool);

	srv_space_doubt(s->space, ranks, n); /* a rank that returns may or may not have its shard */
	if (x != NULL && rank_set_add_array(&x->ranks, ranks, n) < 0)
		x->is_whole = x->has_all_shards = false;
}

void
srv_pool_note_creation(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
		       size_t n)
{
	struct srv_pool_extent *x = find_or_add(s, pool);

	if (x == NULL)
		return;
	rank_set_fini(&x->ranks); /* of an earlier attempt */
	x->is_whole       = rank_set_add_array(&x->ranks, ranks, n) == 0;
	x->has_all_shards = x->is_whole;
	x->created_ms     = loop_now_ms(s->loop);
}

void
srv_pools_note_probe(struct srv_pools *s, const struct uuid *pool, struct health_pool_probe *probe)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Health__Pool                             facts = HEALTH__POOL__INIT;
	struct srv_pool_extent                  *x;

	health_pool_probe_result(probe, &facts);
	if (facts.status == NULL || health_pool_ranks(facts.status, &ranks) < 0)
		return;
	x = find_or_add(s, pool);
	if (x == NULL)
		return;
	x->is_whole = !rank_set_empty(&ranks) && rank_set_merge(&x->ranks, &ranks) == 0;
	if (srv_pool_extent(s, pool) != NULL) /* the next probe repeats what fails */
		(void)sys_db_prune_former_domains(srv_db_get(s->database), pool, &x->ranks);
}

/* A record is read once. One whose list is damaged must not prevent all creations. */
const struct rank_set *
srv_pool_known_ranks(struct srv_pools *s, const struct sys_pool *record)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct srv_pool_extent                  *x     = find_or_add(s, &record->uuid);

	if (x == NULL)
		return NULL;
	if (x->is_whole || x->has_record)
		return &x->ranks;
	if (rank_set_parse(&ranks, record->ranks ?: "", NULL) == -ENOMEM ||
	    rank_set_merge(&ranks, &x->ranks) < 0)
		return NULL;
	rank_set_fini(&x->ranks);
	x->ranks      = ranks;
	x->has_record = true;
	ranks         = (struct rank_set)RANK_SET_INIT;
	return &x->ranks;
}

/* A map does not tell this: an extension that fails leaves shards on ranks outside of it. */
const struct rank_set *
srv_pool_shard_ranks(const struct srv_pools *s, const struct uuid *pool)
{
	const struct srv_pool_extent *x = find(s, pool);

	return x != NULL && x->has_all_shards ? &x->ranks : NULL;
}

void
srv_pool_forget_extents(void *arg)
{
	struct srv_pools *s = arg;

	vec_foreach (&s->extents, x)
		rank_set_fini(&x->ranks);
	vec_fini(&s->extents);
}

const struct rank_set *
srv_pool_extent(const struct srv_pools *s, const struct uuid *pool)
{
	const struct srv_pool_extent *x = find(s, pool);

	/* Another leader may have extended the pool. */
	return x != NULL && x->is_whole && srv_db_if_leading(s->database) != NULL ? &x->ranks
										  : NULL;
}

uint64_t
srv_pool_created_ms(const struct srv_pools *s, const struct uuid *pool)
{
	const struct srv_pool_extent *x = find(s, pool);

	return x != NULL ? x->created_ms : 0;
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
