/*
 * What this server has last read from each pool of upstream's engine, and what follows from it:
 * which requests cannot be answered, and whether the pool is silent without a reason.
 */
#include "common/crc.h"
#include "common/sorted.h"
#include "common/str.h"
#include "harness/settings.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "server/events/events.h"
#include "server/poolquery/poolquery_private.h"

#define SWEEP_MS      1000
#define CRT_TIMEOUT_S 60U
/* A stale connection costs one crt_timeout, and a query can meet two. */
#define SILENT_TIMEOUTS 3
#define SILENT_MIN_S    30ULL /* the engines find a dead rank sooner */

const struct sys_db *
srv_poolquery_db(const struct srv_poolquery *s)
{
	return srv_db_state(s->deps.database) == SRV_DB_RUNNING ? srv_db_get(s->deps.database)
								: NULL;
}

static const struct sys_pool *
find_record(const struct srv_known_pool *pool)
{
	const struct sys_db *db = srv_poolquery_db(pool->owner);

	return db != NULL ? sys_db_pool(db, &pool->uuid) : NULL;
}

/* ---- the table ---- */

static void
pool_free(struct srv_known_pool *pool)
{
	srv_shared_calls_free(pool->calls);
	mgmt__pool_query_resp__free_unpacked(pool->map, NULL);
	health_survey_cache_fini(&pool->survey);
	for (size_t i = 0; i < ARRAY_SIZE(pool->answers); i++)
		srv_stored_answer_fini(&pool->answers[i]);
	free(pool);
}

static size_t
position_of(const struct srv_poolquery *s, const struct uuid *uuid)
{
	return sorted_position(i, s->known.n, strcmp(s->known.v[i]->uuid.s, uuid->s) < 0);
}

struct srv_known_pool *
srv_known_pool_find(const struct srv_poolquery *s, const struct uuid *uuid)
{
	size_t at = position_of(s, uuid);

	return at < s->known.n && str_eq(s->known.v[at]->uuid.s, uuid->s) ? s->known.v[at] : NULL;
}

/* A server without the database relays requests, and keeps a pool for as long as it has calls. */
static void
sweep(struct loop_timer *timer, void *arg)
{
	struct srv_poolquery *s = arg;

	for (size_t i = s->known.n; i-- > 0;) {
		struct srv_known_pool *pool = s->known.v[i];

		if (find_record(pool) != NULL)
			continue;
		if (pool->n_reads > 0 ||
		    (srv_poolquery_db(s) == NULL && !srv_shared_calls_are_idle(pool->calls))) {
			loop_timer_start(timer, SWEEP_MS, 0);
			continue;
		}
		pool_free(pool);
		vec_remove(&s->known, i);
	}
}

struct srv_known_pool *
srv_known_pool_get(struct srv_poolquery *s, const struct uuid *uuid)
{
	struct srv_known_pool *pool = srv_known_pool_find(s, uuid);
	size_t                 at   = position_of(s, uuid);

	if (pool != NULL)
		return pool;
	pool = calloc(1, sizeof(*pool));
	if (pool == NULL)
		return NULL;
	if (srv_shared_calls_new(s->deps.host->loop, s->deps.harness, &pool->calls) < 0 ||
	    vec_push(&s->known, pool) < 0) {
		pool_free(pool);
		return NULL;
	}
	pool->owner = s;
	pool->uuid  = *uuid;
	memmove(&s->known.v[at + 1], &s->known.v[at],
		(s->known.n - 1 - at) * sizeof(struct srv_known_pool *));
	s->known.v[at] = pool;
	if (!loop_timer_active(s->sweep))
		loop_timer_start(s->sweep, SWEEP_MS, 0);
	return pool;
}

void
srv_poolquery_note_change(struct srv_poolquery *s, const struct uuid *uuid)
{
	struct srv_known_pool *pool = srv_known_pool_find(s, uuid);

	if (pool != NULL)
		pool->changed_ms = loop_now_ms(s->deps.host->loop);
}

uint64_t
srv_poolquery_changed_ms(const struct srv_poolquery *s, const struct uuid *uuid)
{
	const struct srv_known_pool *pool = srv_known_pool_find(s, uuid);

	return pool != NULL ? pool->changed_ms : 0;
}

bool
srv_poolquery_rebuilds_on(struct srv_poolquery *s, const struct uuid *uuid,
			  const struct rank_set *ranks)
{
	_cleanup_(rank_set_fini) struct rank_set own  = RANK_SET_INIT;
	const struct srv_known_pool             *pool = srv_known_pool_find(s, uuid);
	Health__PoolStatus                       status;

	if (pool == NULL || pool->map == NULL ||
	    !health_rebuild_has_begun(&pool->rebuild_activity, loop_now_ms(s->deps.host->loop)))
		return false;
	status = health_status_of_query(pool->map);
	return health_pool_ranks(&status, &own) < 0 || health_ranks_meet(&own, ranks);
}

static bool
may_run(const struct sys_member *m)
{
	return (m->state & (SYS_MEMBERS_AVAILABLE | SYS_MEMBER_UNRESPONSIVE)) != 0;
}

static uint32_t
running_checksum(struct sys_members members)
{
	uint32_t crc = 0;

	for (size_t i = 0; i < members.n; i++)
		if (may_run(members.v[i]))
			crc = crc32c(crc, &members.v[i]->rank, sizeof(members.v[i]->rank));
	return crc;
}

/* Each engine reports the deaths that it learns of to its own server. */
static void
on_event(const struct srv_event *e, void *arg)
{
	struct srv_poolquery *s = arg;

	if (e->id == SRV_EVENT_SWIM_RANK_DEAD)
		s->ranks_changed_ms = loop_now_ms(s->deps.host->loop);
}

static void
on_changed(void *arg)
{
	struct srv_poolquery *s  = arg;
	const struct sys_db  *db = s->sweep != NULL ? srv_poolquery_db(s) : NULL;
	uint32_t              running;

	if (db == NULL)
		return;
	running = running_checksum(sys_db_members(db));
	if (s->group_version != sys_db_map_version(db))
		s->group_changed_ms = loop_now_ms(s->deps.host->loop);
	if (s->group_version != sys_db_map_version(db) || s->running_checksum != running)
		s->ranks_changed_ms = loop_now_ms(s->deps.host->loop);
	s->running_checksum = running;
	if (s->n_records != sys_db_pools(db).n)
		loop_timer_start(s->sweep, 0, 0);
	s->group_version = sys_db_map_version(db);
	s->n_records     = sys_db_pools(db).n;
}

int
srv_known_pools_init(struct srv_poolquery *s)
{
	return loop_timer_new(s->deps.host->loop, sweep, s, &s->sweep)
		   ?: srv_db_subscribe(s->deps.database, SRV_DB_CHANGED, on_changed, s)
		   ?: srv_events_subscribe(s->deps.events, on_event, s);
}

void
srv_known_pools_fini(struct srv_poolquery *s)
{
	s->sweep = loop_timer_free(s->sweep);
	vec_foreach (&s->known, pool)
		pool_free(*pool);
	vec_fini(&s->known);
}

/* ---- ranks that are down ---- */

/* An unresponsive server's engine may run, so only the other engines can call that one dead. */
bool
srv_rank_may_run(uint32_t rank, const void *poolquery)
{
	const struct sys_db     *db = srv_poolquery_db(poolquery);
	const struct sys_member *m  = db != NULL ? sys_db_member(db, rank) : NULL;

	return m == NULL || may_run(m);
}

void
srv_known_pool_update(struct srv_known_pool *pool, struct rank_set *ret_down)
{
	const struct sys_pool *record = find_record(pool);
	uint64_t               epoch  = pool->owner->group_version;
	uint64_t               n_down;

	rank_set_fini(ret_down);
	if (pool->map != NULL) {
		Health__PoolStatus status = health_status_of_query(pool->map);

		if (pool->map_ms < pool->owner->group_changed_ms)
			status.dead_ranks = TEXT(""); /* they may have joined since */
		if (health_blocking_ranks(&status, srv_rank_may_run, pool->owner, ret_down) < 0)
			rank_set_fini(ret_down);
		epoch += pool->map->version;
	}
	if (rank_set_empty(ret_down))
		pool->blocked_ms = 0;
	else if (pool->blocked_ms == 0)
		pool->blocked_ms = loop_now_ms(pool->owner->deps.host->loop);
	/* Neither version rises when a rank stops or dies. */
	n_down = rank_set_count(ret_down);
	for (size_t i = 0; record != NULL && i < record->n_replicas; i++)
		n_down += !srv_rank_may_run(record->replicas[i], pool->owner);
	srv_shared_calls_set_epoch(pool->calls, epoch ^ (n_down << 40));
}

void
srv_known_pool_note_map(struct srv_known_pool *pool, const void *body, size_t len)
{
	_cleanup_(rank_set_fini) struct rank_set down = RANK_SET_INIT;
	Mgmt__PoolQueryResp *map = mgmt__pool_query_resp__unpack(NULL, len, body);

	if (map == NULL || map->status != 0) {
		mgmt__pool_query_resp__free_unpacked(map, NULL);
		return;
	}
	mgmt__pool_query_resp__free_unpacked(pool->map, NULL);
	pool->map    = map;
	pool->map_ms = loop_now_ms(pool->owner->deps.host->loop);
	srv_known_pool_update(pool, &down);
}

/* ---- silence ---- */

static uint64_t
silence_limit_ms(const struct cfg_server *cfg)
{
	uint64_t seconds = cfg->fabric.crt_timeout ?: CRT_TIMEOUT_S;

	for (size_t i = 0; i < cfg->n_engines; i++)
		seconds = MAX(seconds, (uint64_t)cfg->engines[i].fabric.crt_timeout);
	return 1000 * MAX(SILENT_TIMEOUTS * seconds, SILENT_MIN_S);
}

/* Without its map, any rank of the group may be one of the pool. */
static bool
group_has_down_rank(const struct srv_poolquery *s)
{
	const struct sys_db *db      = srv_poolquery_db(s);
	struct sys_members   members = db != NULL ? sys_db_members(db) : (struct sys_members){0};

	for (size_t i = 0; i < members.n; i++)
		if ((members.v[i]->state & (SYS_MEMBERS_AVAILABLE | SYS_MEMBER_ADMIN_EXCLUDED)) ==
		    0)
			return true;
	return false;
}

bool
srv_poolquery_is_silent(struct srv_poolquery *s, const struct uuid *uuid)
{
	_cleanup_(rank_set_fini) struct rank_set down     = RANK_SET_INIT;
	struct srv_known_pool                   *pool     = srv_known_pool_find(s, uuid);
	uint64_t                                 limit_ms = silence_limit_ms(s->deps.host->cfg);

	if (pool == NULL)
		return false;
	srv_known_pool_update(pool, &down);
	for (size_t i = 0; i < har_harness_count(s->deps.harness); i++) {
		const struct har_instance *engine = har_harness_get(s->deps.harness, i);

		limit_ms = MAX(limit_ms, silence_limit_ms(har_instance_launch_config(engine)));
	}
	if (srv_shared_calls_silent_ms(pool->calls, SRV_CALL_MAP) < limit_ms &&
	    srv_shared_calls_silent_ms(pool->calls, SRV_CALL_SPACE) < limit_ms)
		return false;
	return pool->map != NULL ? rank_set_empty(&down) : !group_has_down_rank(s);
}
