/*
 * The leader follows the maps of the pools of upstream's engine. The answer to any query counts, so
 * the poller asks only the pools that nobody else asks. That costs one request to a pool's service
 * while nothing has changed.
 */
#include "common/str.h"
#include "health/pool_usage.h"
#include "rpc/message.h"
#include "server/poolquery/poolquery_private.h"

#define TICK_MS        1000
#define POLL_MS        4000 /* the engine begins a rebuild 5 s after an exclusion */
#define POLLS_PER_TICK 8
#define POLLS_AT_ONCE  32

struct srv_polled_pool {
	struct uuid           uuid;
	bool                  ready, single_copy;
	uint64_t              read_ms; /* the latest poll, or answer to another query */
	struct srv_pool_query query;
	bool                  detailed;
	struct srv_whole_map  map;
	bool                  has_rd_fac, is_whole;
	Health__PoolStatus   *status; /* of the latest poll that had an answer; NULL: none */
	uint64_t              status_ms, properties_ms; /* when those were requested */
};

static struct sys_db *
polled_db(const struct srv_poolquery *s)
{
	struct sys_db *db = s->tick != NULL ? srv_db_if_leading(s->deps.database) : NULL;

	return db != NULL && s->on_map != NULL && !srv_checker_is_enabled(s->deps.database) ? db
											    : NULL;
}

static uint64_t
now_ms(const struct srv_poolquery *s)
{
	return loop_now_ms(s->deps.host->loop);
}

/* ---- the table ---- */

static void
pool_free(struct srv_polled_pool *pool)
{
	srv_pool_query_cancel(&pool->query);
	rank_set_fini(&pool->map.used);
	health__pool_status__free_unpacked(pool->status, NULL);
	free(pool);
}

/* Both tables have the same order, so an entry that sorts earlier is a pool that is gone. */
static int
update_table(struct srv_poolquery *s, struct sys_pools records)
{
	__typeof__(s->pools) next = {0};
	size_t               k    = 0;

	if (vec_reserve(&next, records.n) < 0)
		return -ENOMEM;
	for (size_t i = 0; i < records.n; i++) {
		const struct uuid      *uuid = &records.v[i]->uuid;
		struct srv_polled_pool *pool;

		for (; k < s->pools.n && strcmp(s->pools.v[k]->uuid.s, uuid->s) < 0; k++)
			pool_free(s->pools.v[k]);
		pool = k < s->pools.n && str_eq(s->pools.v[k]->uuid.s, uuid->s)
			   ? s->pools.v[k++]
			   : calloc(1, sizeof(*pool));
		if (pool == NULL)
			continue; /* until the next tick */
		pool->uuid       = *uuid;
		pool->ready      = records.v[i]->state == SYS_POOL_READY;
		next.v[next.n++] = pool;
	}
	for (; k < s->pools.n; k++)
		pool_free(s->pools.v[k]);
	free(s->pools.v);
	s->pools = next;
	return 0;
}

static int
compare_uuid(const void *key, const void *element)
{
	return strcmp(((const struct uuid *)key)->s,
		      (*(struct srv_polled_pool *const *)element)->uuid.s);
}

/* The embedded engine remembers lost values itself. */
static bool
is_watched(struct srv_poolquery *s, const struct srv_polled_pool *pool)
{
	return pool->ready && !pool->single_copy && !srv_poolquery_is_embedded(s);
}

static struct srv_polled_pool *
find_watched(struct srv_poolquery *s, const struct uuid *uuid)
{
	struct srv_polled_pool **found =
	    s->pools.n > 0 && polled_db(s) != NULL
		? bsearch(uuid, s->pools.v, s->pools.n, sizeof(struct srv_polled_pool *),
			  compare_uuid)
		: NULL;

	return found != NULL && is_watched(s, *found) ? *found : NULL;
}

/* ---- polls ---- */

/* The properties are read again only after a request that may have changed them. */
static bool
knows_properties(const struct srv_poolquery *s, const struct srv_polled_pool *pool)
{
	return pool->status != NULL && pool->status->has_rd_fac &&
	       pool->properties_ms > srv_poolquery_changed_ms(s, &pool->uuid);
}

static void
keep_status(struct srv_polled_pool *pool, const Health__PoolStatus *map)
{
	const Health__PoolStatus *old    = pool->status;
	Health__PoolStatus       *status = rpc_message_copy(&map->base);

	if (status == NULL)
		return;
	pool->status_ms = pool->query.opts.map_since_ms;
	if (status->has_rd_fac) {
		pool->properties_ms = pool->query.opts.rest_since_ms;
	} else if (old != NULL) {
		status->has_rd_fac     = old->has_rd_fac;
		status->rd_fac         = old->rd_fac;
		status->reintegration  = old->reintegration;
		status->self_heal_off  = old->self_heal_off;
		status->excludes       = old->excludes;
		status->delays_rebuild = old->delays_rebuild;

		status->wanted_service_replicas = old->wanted_service_replicas;
	}
	status->has_containers = false; /* clients create them unseen */
	health__pool_status__free_unpacked(pool->status, NULL);
	pool->status = status;
}

/* The next poll repeats what fails here. */
static void
on_polled(void *arg)
{
	struct srv_polled_pool   *pool  = arg;
	struct srv_poolquery     *s     = pool->query.owner;
	struct health_pool_probe *probe = pool->query.probe;
	const Health__PoolStatus *map   = probe != NULL ? health_pool_probe_map(probe) : NULL;

	if (map != NULL)
		keep_status(pool, map);
	if (map != NULL && map->has_rd_fac) {
		pool->map.rd_fac = map->rd_fac;
		pool->has_rd_fac = true;
	}
	if (map != NULL && !map->single_copy && polled_db(s) != NULL &&
	    s->on_map(&pool->uuid, map, pool->detailed, s->on_map_arg) && !pool->detailed) {
		pool->detailed = true;
		health_pool_probe_want(probe, HEALTH_POOL_PROPERTIES | HEALTH_POOL_CONTAINERS);
		srv_pool_query_continue(&pool->query);
		return;
	}
	srv_pool_query_cancel(&pool->query);
}

static void
poll_pool(struct srv_poolquery *s, struct srv_polled_pool *pool)
{
	unsigned facts = knows_properties(s, pool) ? 0 : HEALTH_POOL_PROPERTIES;

	if (pool->query.probe != NULL)
		return;
	pool->read_ms  = now_ms(s);
	pool->detailed = false;
	srv_pool_query_start(&pool->query, s, &pool->uuid,
			     &(struct srv_pool_query_opts){.facts         = facts,
							   .asker         = SRV_ASKER_BACKGROUND,
							   .map_since_ms  = now_ms(s),
							   .rest_since_ms = now_ms(s),
							   .done          = on_polled,
							   .arg           = pool});
}

/* Queries overtake each other, so an older one can withdraw the map but not replace it. */
static void
note_map(struct srv_polled_pool *pool, const Health__PoolStatus *status, uint64_t asked_ms)
{
	if (status->degraded || status->rebuild != HEALTH__POOL_STATUS__REBUILD__IDLE) {
		pool->is_whole     = false;
		pool->map.asked_ms = MAX(pool->map.asked_ms, asked_ms);
	} else if (asked_ms > pool->map.asked_ms) {
		pool->is_whole     = health_used_ranks(status, &pool->map.used) == 0;
		pool->map.asked_ms = asked_ms;
	}
}

void
srv_poller_share(struct srv_pool_query *q, const Health__PoolStatus *status)
{
	struct srv_poolquery   *s    = q->owner;
	struct srv_polled_pool *pool = find_watched(s, &q->pool);

	if (pool == NULL)
		return;
	pool->single_copy = status->single_copy;
	note_map(pool, status, q->opts.map_since_ms);
	if (q == &pool->query || pool->single_copy)
		return;
	/* Queries overtake each other, so only the poller's own answer is recorded. */
	if (s->on_map(&pool->uuid, status, false, s->on_map_arg))
		poll_pool(s, pool);
	else
		pool->read_ms = MAX(pool->read_ms, q->opts.map_since_ms);
}

void
srv_poolquery_poll(struct srv_poolquery *s, const struct uuid *uuid)
{
	struct srv_polled_pool *pool;

	if (polled_db(s) == NULL || update_table(s, sys_db_pools(polled_db(s))) < 0)
		return;
	pool = find_watched(s, uuid);
	if (pool == NULL)
		return;
	pool->is_whole     = false;
	pool->map.asked_ms = now_ms(s);
	poll_pool(s, pool);
}

Health__PoolStatus *
srv_poolquery_last_status(struct srv_poolquery *s, const struct uuid *uuid, uint64_t *ret_asked_ms)
{
	const struct srv_polled_pool *pool = find_watched(s, uuid);

	if (pool == NULL || pool->status == NULL)
		return NULL;
	if (pool->status_ms < s->group_changed_ms && !str_empty(pool->status->dead_ranks))
		pool->status->dead_ranks[0] = '\0'; /* they may have joined since */
	*ret_asked_ms = pool->status_ms;
	return pool->status;
}

const struct srv_whole_map *
srv_poolquery_whole_map(struct srv_poolquery *s, const struct uuid *uuid)
{
	const struct srv_polled_pool *pool = find_watched(s, uuid);

	return pool != NULL && pool->is_whole && pool->has_rd_fac ? &pool->map : NULL;
}

/* Returns the pool whose poll is most overdue, or NULL. */
static struct srv_polled_pool *
next_due(struct srv_poolquery *s, bool *ret_any_watched)
{
	struct srv_polled_pool *oldest  = NULL;
	size_t                  running = 0;

	vec_foreach (&s->pools, entry) {
		struct srv_polled_pool *pool = *entry;

		if (!is_watched(s, pool))
			continue;
		*ret_any_watched = true;
		running += pool->query.probe != NULL;
		if (pool->query.probe == NULL &&
		    (oldest == NULL || pool->read_ms < oldest->read_ms))
			oldest = pool;
	}
	if (oldest == NULL || running >= POLLS_AT_ONCE ||
	    now_ms(s) - oldest->read_ms < POLL_MS - TICK_MS / 2)
		return NULL;
	return oldest;
}

static void
on_tick(struct loop_timer *timer, void *arg)
{
	struct srv_poolquery *s   = arg;
	struct sys_db        *db  = polled_db(s);
	bool                  any = false;

	if (db != NULL && update_table(s, sys_db_pools(db)) < 0)
		return;
	for (unsigned i = 0; db != NULL && i < POLLS_PER_TICK; i++) {
		struct srv_polled_pool *pool = next_due(s, &any);

		if (pool == NULL)
			break;
		poll_pool(s, pool);
	}
	if (!any)
		loop_timer_stop(timer); /* until the next change or election */
}

static void
on_changed(void *arg)
{
	struct srv_poolquery *s = arg;

	if (polled_db(s) != NULL && !loop_timer_active(s->tick))
		loop_timer_start(s->tick, TICK_MS, TICK_MS);
}

void
srv_poolquery_subscribe(struct srv_poolquery *s, srv_map_observer_fn fn, void *arg)
{
	s->on_map     = fn;
	s->on_map_arg = arg;
}

int
srv_poller_init(struct srv_poolquery *s)
{
	return loop_timer_new(s->deps.host->loop, on_tick, s, &s->tick)
		   ?: srv_db_subscribe(s->deps.database, SRV_DB_CHANGED, on_changed, s)
		   ?: srv_db_subscribe(s->deps.database, SRV_DB_LEADING, on_changed, s);
}

void
srv_poller_fini(struct srv_poolquery *s)
{
	s->tick = loop_timer_free(s->tick);
	vec_foreach (&s->pools, pool)
		pool_free(*pool);
	vec_fini(&s->pools);
}
