/*
 * The leader follows the maps of the pools of upstream's engine, whether or not anybody asks for the
 * health, and records their failures. A poll costs one request to the pool's service while nothing
 * has changed.
 */
#include "common/log.h"
#include "common/str.h"
#include "harness/embedded.h"
#include "server/poolhistory/poolhistory_private.h"
#include "server/pools/pool_name.h"
#include "server/pools/pools.h"
#include "system/reservation.h"

#define TICK_MS        1000
#define POLL_MS        4000 /* the engine begins a rebuild 5 s after an exclusion */
#define POLLS_PER_TICK 8
#define POLLS_AT_ONCE  32

static const char *
domain_of(uint32_t rank, const void *arg)
{
	const struct sys_member *member = sys_db_member(arg, rank);

	return member != NULL ? member->fault_domain : NULL;
}

/* The ranks of the reservations that were made with --degrade. */
static int
list_vouched(const struct sys_db *db, struct rank_set *ret)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	int r = sys_reservations_read(db, &table);

	vec_foreach (&table.list, reservation)
		if (r == 0 && reservation->msg->degrade)
			r = rank_set_merge(ret, &reservation->ranks);
	return r;
}

/* NULL if the status changes nothing or is incomplete. */
static Health__PoolHistory *
changed_history(const struct srv_watched_pool *pool, const Health__PoolStatus *status)
{
	_cleanup_(health_history_freep) Health__PoolHistory *history = NULL;
	_cleanup_(rank_set_fini) struct rank_set             vouched = RANK_SET_INIT;
	const struct srv_poolhistory                        *s       = pool->owner;

	if (status == NULL || status->single_copy || !status->has_unrebuilt_ranks ||
	    !srv_db_is_leading(s->deps.database) || srv_poolhistory_db(s) == NULL)
		return NULL;
	if (status->degraded && list_vouched(srv_poolhistory_db(s), &vouched) < 0)
		return NULL;
	history = srv_poolhistory_read(pool->owner, &pool->uuid);
	if (history == NULL ||
	    health_history_observe(
		history, &(struct health_observation){.status    = status,
						      .time_ms   = loop_wall_ms(s->loop),
						      .vouched   = &vouched,
						      .domain_of = domain_of,
						      .arg       = srv_poolhistory_db(s)}) < 0 ||
	    !srv_poolhistory_differs(pool, history))
		return NULL;
	return TAKE_PTR(history);
}

static void
log_loss(const struct srv_watched_pool *pool, const Health__PoolFailure *failure)
{
	_cleanup_(health_history_freep) Health__PoolHistory *before =
	    srv_poolhistory_read(pool->owner, &pool->uuid);

	if (failure == NULL || (before != NULL && before->exceeded != NULL &&
				before->exceeded->time_ms == failure->time_ms))
		return;
	log_error("pool %s has lost more fault domains than its rd_fac %u allows; see dmg system "
		  "health",
		  srv_pool_name(srv_poolhistory_db(pool->owner), &pool->uuid).s, failure->rd_fac);
}

/* A change is recorded only with the pool's rd_fac. The next poll repeats what fails here. */
static void
on_polled(void *arg)
{
	struct srv_watched_pool                             *pool    = arg;
	_cleanup_(health_history_freep) Health__PoolHistory *history = NULL;
	Health__Pool                                         facts   = HEALTH__POOL__INIT;

	if (pool->query.probe != NULL)
		health_pool_probe_result(pool->query.probe, &facts);
	if (facts.status != NULL)
		pool->single_copy = facts.status->single_copy;
	history = changed_history(pool, facts.status);
	if (history != NULL && !pool->wants_details) {
		pool->wants_details = true;
		health_pool_probe_want(pool->query.probe,
				       HEALTH_POOL_PROPERTIES | HEALTH_POOL_CONTAINERS);
		srv_pool_query_continue(&pool->query);
		return;
	}
	if (history != NULL && facts.status != NULL && facts.status->has_rd_fac) {
		log_loss(pool, history->exceeded);
		(void)srv_poolhistory_write(pool, history);
	}
	srv_pool_query_cancel(&pool->query);
}

static void
poll_pool(struct srv_watched_pool *pool)
{
	srv_pool_query_cancel(&pool->query);
	pool->polled_ms     = loop_now_ms(pool->owner->loop);
	pool->wants_details = false;
	srv_pool_query_start(&pool->query, pool->owner->deps.poolquery, &pool->uuid, 0, on_polled,
			     pool);
}

/* The embedded engine remembers lost values itself. */
static bool
is_watched(const struct srv_watched_pool *pool)
{
	struct srv_poolhistory *s      = pool->owner;
	struct har_instance    *engine = har_harness_get(s->deps.harness, 0);

	if (!pool->ready || pool->single_copy)
		return false;
	if (!s->knows_engine && engine != NULL) {
		s->is_embedded  = har_embedded_owns_storage(engine);
		s->knows_engine = true;
	}
	return !s->is_embedded;
}

/* Returns the pool whose poll is most overdue, or NULL. */
static struct srv_watched_pool *
next_due(struct srv_poolhistory *s, bool *ret_any_watched)
{
	struct srv_watched_pool *oldest  = NULL;
	size_t                   running = 0;

	vec_foreach (&s->pools, entry) {
		struct srv_watched_pool *pool = *entry;

		if (!is_watched(pool))
			continue;
		*ret_any_watched = true;
		running += pool->query.probe != NULL;
		if (pool->query.probe == NULL &&
		    (oldest == NULL || pool->polled_ms < oldest->polled_ms))
			oldest = pool;
	}
	if (oldest == NULL || running >= POLLS_AT_ONCE ||
	    loop_now_ms(s->loop) - oldest->polled_ms < POLL_MS - TICK_MS / 2)
		return NULL;
	return oldest;
}

static bool
may_watch(const struct srv_poolhistory *s)
{
	return !s->detached && srv_db_if_leading(s->deps.database) != NULL &&
	       !srv_checker_is_enabled(s->deps.database);
}

static void
on_tick(struct loop_timer *timer, void *arg)
{
	struct srv_poolhistory *s   = arg;
	bool                    any = false;

	if (may_watch(s)) {
		if (srv_poolhistory_update(s) < 0)
			return;
		srv_poolhistory_prune(srv_poolhistory_db(s));
		for (unsigned i = 0; i < POLLS_PER_TICK; i++) {
			struct srv_watched_pool *pool = next_due(s, &any);

			if (pool == NULL)
				break;
			poll_pool(pool);
		}
	}
	if (!any)
		loop_timer_stop(timer); /* until the next change or election */
}

static void
on_changed(void *arg)
{
	struct srv_poolhistory *s = arg;

	if (s->tick != NULL && !loop_timer_active(s->tick) && may_watch(s))
		loop_timer_start(s->tick, TICK_MS, TICK_MS);
}

static void
on_map_request(const struct uuid *uuid, uint32_t rank, bool is_drain, void *arg)
{
	_cleanup_(health_history_freep) Health__PoolHistory *history = NULL;
	struct srv_poolhistory                              *s       = arg;
	struct srv_watched_pool                             *pool    = NULL;

	if (may_watch(s) && srv_poolhistory_update(s) == 0)
		pool = srv_poolhistory_find(s, uuid);
	if (pool == NULL)
		return;
	history = srv_poolhistory_read(pool->owner, &pool->uuid);
	/* Without the record, a drained rank is reported like an excluded one. */
	if (history != NULL && health_history_set_drained(history, rank, is_drain) == 0)
		(void)srv_poolhistory_write(pool, history);
	if (is_watched(pool) && pool->query.probe == NULL)
		poll_pool(pool);
}

int
srv_watch_init(struct srv_poolhistory *s)
{
	int r = loop_timer_new(s->loop, on_tick, s, &s->tick);

	srv_pools_on_map_request(s->deps.pools, on_map_request, s);
	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_CHANGED, on_changed, s);
	if (r == 0)
		r = srv_db_subscribe(s->deps.database, SRV_DB_LEADING, on_changed, s);
	return r;
}
