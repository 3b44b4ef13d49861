/* The table of pools, with the latest answer of each. */
#include "common/str.h"
#include "health/rank_sets.h"
#include "server/health/health_private.h"
#include "server/pools/pools.h"
#include "system/reservation.h"

static void
pool_free(struct srv_health_pool *pool)
{
	srv_pool_query_cancel(&pool->query);
	srv_pool_waits_serve(pool, pool->awaited);
	health_pool_probe_free(pool->result);
	free(pool);
}

/* Adds the ranks that have come, gone or changed since the group map last did. */
static int
find_changed_ranks(struct srv_health *s, const struct sys_db *db, struct rank_set *out)
{
	struct sys_members          members = sys_db_members(db);
	__typeof__(s->member_marks) next    = {0};
	size_t                      k       = 0;
	int                         r;

	if (s->marked_version == sys_db_map_version(db))
		return 0;
	r = vec_reserve(&next, members.n);
	for (size_t i = 0; r == 0 && i < members.n; i++) {
		const struct sys_member      *m = members.v[i];
		const struct srv_member_mark *old;

		for (; r == 0 && k < s->member_marks.n && s->member_marks.v[k].rank < m->rank; k++)
			r = rank_set_add(out, s->member_marks.v[k].rank);
		old = k < s->member_marks.n && s->member_marks.v[k].rank == m->rank
			  ? &s->member_marks.v[k++]
			  : NULL;
		if (old == NULL || old->state != m->state || old->incarnation != m->incarnation)
			r = r ?: rank_set_add(out, m->rank);
		next.v[next.n++] = (struct srv_member_mark){m->rank, m->state, m->incarnation};
	}
	for (; r == 0 && k < s->member_marks.n; k++)
		r = rank_set_add(out, s->member_marks.v[k].rank);
	if (r < 0) {
		vec_fini(&next);
		return r;
	}
	free(s->member_marks.v);
	s->member_marks   = next;
	s->marked_version = sys_db_map_version(db);
	return 0;
}

bool
srv_pool_may_use(const struct srv_health_pool *pool, const struct rank_set *ranks)
{
	const struct rank_set *extent = srv_pool_extent(pool->owner->deps.pools, &pool->uuid);

	return extent == NULL || health_ranks_meet(ranks, extent);
}

static int
list_pool(struct srv_health *s, size_t at, const struct sys_pool *record)
{
	struct srv_health_pool *pool;

	/* Both tables have the same order, so an entry that sorts earlier is a pool that is gone. */
	while (at < s->pools.n && strcmp(s->pools.v[at]->uuid.s, record->uuid.s) < 0) {
		pool_free(s->pools.v[at]);
		vec_remove(&s->pools, at);
	}
	if (at == s->pools.n || !str_eq(s->pools.v[at]->uuid.s, record->uuid.s)) {
		pool = calloc(1, sizeof(*pool));
		if (vec_push_take(&s->pools, pool) < 0)
			return -ENOMEM;
		pool->owner = s;
		pool->uuid  = record->uuid;
		memmove(&s->pools.v[at + 1], &s->pools.v[at],
			(s->pools.n - 1 - at) * sizeof(struct srv_health_pool *));
		s->pools.v[at] = pool;
	}
	pool = s->pools.v[at];
	if (pool->since_epoch == 0 || pool->ready != (record->state == SYS_POOL_READY)) {
		pool->since_epoch = s->pools_epoch;
		pool->ready_ms    = loop_now_ms(s->loop);
	}
	if (pool->record_ns != record->last_update_ns) {
		pool->changed_ms = loop_now_ms(s->loop);
		pool->version++;
	}
	pool->record_ns = record->last_update_ns;
	pool->ready     = record->state == SYS_POOL_READY;
	if (!pool->ready) {
		srv_pool_query_cancel(&pool->query);
		srv_pool_waits_serve(pool, pool->awaited);
	}
	return 0;
}

int
srv_health_pools_update(struct srv_health *s)
{
	_cleanup_(rank_set_fini) struct rank_set changed = RANK_SET_INIT;
	struct sys_db                           *db      = srv_health_db(s);
	struct sys_pools records = db != NULL ? sys_db_pools(db) : (struct sys_pools){0};
	int              r       = db != NULL ? find_changed_ranks(s, db, &changed) : 0;

	srv_inventory_watch(s);
	vec_foreach (&s->pools, pool)
		if (!rank_set_empty(&changed) && srv_pool_may_use(*pool, &changed))
			(*pool)->version++;
	for (size_t i = 0; r == 0 && i < records.n; i++)
		r = list_pool(s, i, records.v[i]);
	while (r == 0 && s->pools.n > records.n)
		pool_free(s->pools.v[--s->pools.n]);
	return r;
}

/* ---- probes ---- */

static bool
is_recent(const struct srv_health_pool *pool)
{
	const struct srv_health *s = pool->owner;

	return loop_now_ms(s->loop) - pool->latest.asked_ms <
	       SRV_STALE_INTERVALS * srv_refresh_interval_ms(s);
}

bool
srv_pool_is_current(const struct srv_health_pool *pool)
{
	return pool->result != NULL && pool->latest.version == pool->version && is_recent(pool);
}

Health__PoolStatus *
srv_pool_last_status(const struct srv_health_pool *pool, uint64_t *ret_asked_ms)
{
	Health__Pool        own       = HEALTH__POOL__INIT;
	uint64_t            polled_ms = 0;
	Health__PoolStatus *polled =
	    srv_poolquery_last_status(pool->owner->deps.poolquery, &pool->uuid, &polled_ms);

	if (pool->result != NULL && is_recent(pool))
		health_pool_probe_result(pool->result, &own);
	if (polled != NULL && (own.status == NULL || !own.status->has_rd_fac ||
			       !srv_pool_is_current(pool) || polled_ms > pool->latest.asked_ms)) {
		*ret_asked_ms = polled_ms;
		return polled;
	}
	*ret_asked_ms = own.status != NULL ? pool->latest.asked_ms : 0;
	return own.status;
}

static void
on_probed(void *arg)
{
	struct srv_health_pool *pool  = arg;
	Health__Pool            facts = HEALTH__POOL__INIT;

	health_pool_probe_free(pool->result);
	pool->result      = TAKE_PTR(pool->query.probe);
	pool->latest      = pool->running;
	pool->finished_ms = loop_now_ms(pool->owner->loop);
	if (pool->result != NULL) {
		health_pool_probe_result(pool->result, &facts);
		pool->has_answered = pool->has_answered || facts.status != NULL;
		srv_pools_note_probe(pool->owner->deps.pools, &pool->uuid, pool->result);
	}
	srv_pool_waits_serve(pool, pool->served);
}

void
srv_pool_probe(struct srv_health_pool *pool, struct srv_pool_query_opts opts)
{
	const struct sys_db *db = srv_health_db(pool->owner);

	pool->running = (struct srv_pool_answer){
	    .version    = pool->version,
	    .asked_ms   = MIN(opts.map_since_ms, opts.rest_since_ms),
	    .overridden = db != NULL && sys_db_policy_is_overridden(db, &pool->uuid)};
	opts.facts |= HEALTH_POOL_PROPERTIES | HEALTH_POOL_TARGET_INDEXES | HEALTH_POOL_SPACE;
	opts.done = on_probed;
	opts.arg  = pool;
	srv_pool_query_start(&pool->query, pool->owner->deps.poolquery, &pool->uuid, &opts);
}

/* ---- the background ---- */

/* New pools come last, so that a stream of them takes no turns from the others. */
static uint64_t
waiting_since_ms(const struct srv_health_pool *pool)
{
	return MAX(pool->latest.asked_ms, pool->ready_ms);
}

/* Starts the probe of the pool that has waited longest, among those with or without a result. */
static void
refresh_oldest(struct srv_health *s, bool is_current)
{
	struct srv_health_pool *oldest  = NULL;
	uint64_t                now_ms  = loop_now_ms(s->loop);
	size_t                  running = 0;

	vec_foreach (&s->pools, entry) {
		struct srv_health_pool *pool = *entry;

		if (!pool->ready || srv_pool_is_current(pool) != is_current)
			continue;
		if (pool->query.probe != NULL)
			running += pool->query.opts.asker == SRV_ASKER_BACKGROUND;
		else if (oldest == NULL || waiting_since_ms(pool) < waiting_since_ms(oldest))
			oldest = pool;
	}
	if (oldest != NULL && running < SRV_POOLS_PER_TICK &&
	    (!is_current || now_ms - oldest->latest.asked_ms >= srv_refresh_interval_ms(s)))
		srv_pool_probe(oldest, (struct srv_pool_query_opts){.asker = SRV_ASKER_BACKGROUND,
								    .map_since_ms  = now_ms,
								    .rest_since_ms = now_ms});
}

void
srv_pools_refresh(struct srv_health *s)
{
	for (unsigned i = 0; i < SRV_POOLS_PER_TICK; i++) {
		refresh_oldest(s, false);
		refresh_oldest(s, true);
	}
}

void
srv_health_pools_clear(struct srv_health *s)
{
	vec_foreach (&s->pools, pool)
		pool_free(*pool);
	vec_fini(&s->pools);
	vec_fini(&s->member_marks);
}
