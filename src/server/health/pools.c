/* The table of pools, with the latest answer of each. */
#include "common/str.h"
#include "health/pool_usage.h"
#include "server/health/health_private.h"
#include "server/pools/pools.h"

static void
pool_free(struct srv_health_pool *pool)
{
	srv_refresh_dequeue(&pool->check);
	srv_pool_query_cancel(&pool->query);
	health_pool_probe_free(pool->result);
	free(pool);
}

static int
list_pool(struct srv_health *s, size_t at, const struct sys_pool *record, uint32_t map_version)
{
	struct srv_health_pool *pool;

	/* Both tables have the same order, so an entry that sorts earlier is a pool that is gone. */
	while (at < s->pools.n && strcmp(s->pools.v[at]->uuid.s, record->uuid.s) < 0) {
		pool_free(s->pools.v[at]);
		vec_remove(&s->pools, at);
	}
	if (at == s->pools.n || !str_eq(s->pools.v[at]->uuid.s, record->uuid.s)) {
		pool = calloc(1, sizeof(*pool));
		if (pool == NULL || vec_push(&s->pools, pool) < 0) {
			free(pool);
			return -ENOMEM;
		}
		pool->owner       = s;
		pool->uuid        = record->uuid;
		pool->check.queue = &s->pool_queue;
		memmove(&s->pools.v[at + 1], &s->pools.v[at],
			(s->pools.n - 1 - at) * sizeof(struct srv_health_pool *));
		s->pools.v[at] = pool;
	}
	if (s->pools.v[at]->since_epoch == 0 ||
	    s->pools.v[at]->ready != (record->state == SYS_POOL_READY))
		s->pools.v[at]->since_epoch = s->pools_epoch;
	if (s->pools.v[at]->record_ns != record->last_update_ns)
		s->pools.v[at]->changed_ms = loop_now_ms(s->loop);
	s->pools.v[at]->record_ns     = record->last_update_ns;
	s->pools.v[at]->ready         = record->state == SYS_POOL_READY;
	s->pools.v[at]->check.version = record->last_update_ns + map_version;
	return 0;
}

int
srv_health_pools_update(struct srv_health *s)
{
	struct sys_db   *db      = srv_health_db(s);
	struct sys_pools records = db != NULL ? sys_db_pools(db) : (struct sys_pools){0};

	srv_inventory_watch(s);
	for (size_t i = 0; i < records.n; i++) {
		int r = list_pool(s, i, records.v[i], sys_db_map_version(db));

		if (r < 0)
			return r;
	}
	while (s->pools.n > records.n)
		pool_free(s->pools.v[--s->pools.n]);
	return 0;
}

static void
on_probed(void *arg)
{
	struct srv_health_pool *pool = arg;

	health_pool_probe_free(pool->result);
	pool->result            = TAKE_PTR(pool->query.probe);
	pool->counts_containers = false;
	if (pool->result != NULL) {
		_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
		Health__Pool                             facts = HEALTH__POOL__INIT;

		health_pool_probe_result(pool->result, &facts);
		pool->has_answered = pool->has_answered || facts.status != NULL;
		if (facts.status != NULL && health_pool_ranks(facts.status, &ranks) == 0)
			srv_pools_note_map(pool->owner->deps.pools, &pool->uuid, &ranks);
	}
	srv_refresh_end(pool->owner, &pool->check);
}

void
srv_pool_probe(struct srv_health_pool *pool)
{
	srv_refresh_begin(pool->owner, &pool->check);
	srv_pool_query_start(&pool->query, pool->owner->deps.poolquery, &pool->uuid,
			     HEALTH_POOL_PROPERTIES | HEALTH_POOL_TARGET_INDEXES |
				 HEALTH_POOL_SPACE |
				 (pool->counts_containers ? HEALTH_POOL_CONTAINERS : 0),
			     NULL, on_probed, pool);
}

void
srv_pool_count_containers(struct srv_health_pool *pool)
{
	pool->counts_containers = true;
	if (pool->query.probe != NULL)
		health_pool_probe_want(pool->query.probe, HEALTH_POOL_CONTAINERS);
}

void
srv_health_pools_clear(struct srv_health *s)
{
	vec_foreach (&s->pools, pool)
		pool_free(*pool);
	vec_fini(&s->pools);
}
