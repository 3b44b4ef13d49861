/*
 * The leader of a rebuilt database imports the pools that it finds on the hosts.
 *
 * A pass asks the hosts whose pools are not known or not listed, and then imports what they have shown,
 * at the ranks that have a replica of the pool's service. Passes follow each other with a growing pause
 * while anything is left. A change of the members restarts them.
 */
#include "common/log.h"
#include "common/str.h"
#include "server/health/health_private.h"
#include "server/pools/pools.h"
#include "system/rebuild.h"

#define PAUSE_MIN_MS    100
#define PAUSE_MAX_MS    300000
#define IMPORTS_AT_ONCE 8

static const struct sys_db *
rebuilt_db(const struct srv_health *s)
{
	const struct sys_db *db = s->detached ? NULL : srv_db_if_leading(s->deps.database);

	return db != NULL && sys_db_attr(db, SYS_ATTR_REBUILT) != NULL ? db : NULL;
}

static void
schedule_pass(struct srv_relist *x)
{
	loop_timer_start(x->timer, x->pause_ms, 0);
	x->pause_ms = MIN(x->pause_ms + (x->pause_ms / 4), (uint64_t)PAUSE_MAX_MS);
}

static void run_imports(struct srv_health *s);

static void
on_imported(const struct uuid *pool, const struct rpc_status *failed, void *arg)
{
	struct srv_health *s = arg;
	char               text[1200];

	if (failed != NULL)
		log_debug("pool %s is not listed yet: %s", pool->s,
			  rpc_status_format(failed, text, sizeof(text)));
	s->relist.n_running--;
	if (!s->detached)
		run_imports(s);
}

/* A pool that cannot be imported now is found again by the next pass. */
static void
run_imports(struct srv_health *s)
{
	struct srv_relist *x = &s->relist;

	if (rebuilt_db(s) == NULL || srv_checker_is_enabled(s->deps.database))
		x->queue.n = 0;
	while (x->queue.n > 0 && x->n_running < IMPORTS_AT_ONCE) {
		_cleanup_(srv_pool_location_fini) struct srv_pool_location found = {0};
		struct uuid pool = x->queue.v[--x->queue.n];

		srv_inventory_locate(s, &pool, &found);
		if (srv_pool_relist(s->deps.pools, pool, &found, on_imported, s) == 0)
			x->n_running++;
	}
	if (x->n_running == 0)
		schedule_pass(x);
}

static void
enqueue(struct srv_relist *x, const struct uuid *pool)
{
	vec_foreach (&x->queue, queued)
		if (str_eq(queued->s, pool->s))
			return;
	(void)vec_push(&x->queue, *pool); /* else the next pass does */
}

static bool
has_unlisted(const struct sys_db *db, const struct srv_health_host *host)
{
	vec_foreach (&host->inventory.strays, shard)
		if (sys_db_pool(db, &shard->pool) == NULL)
			return true;
	return false;
}

static bool
lists_rank(const struct srv_inventory *inventory, uint32_t rank)
{
	for (size_t i = 0; i < inventory->n_engines; i++)
		if (inventory->engines[i]->rank == rank)
			return true;
	return false;
}

/* The host of a member that has joined, if it needs a further pass; otherwise NULL. */
static struct srv_health_host *
unfinished_host(const struct srv_health *s, const struct sys_db *db, size_t member)
{
	const struct sys_member *m    = sys_db_members(db).v[member];
	struct srv_health_host  *host = s->member_hosts.v[member];

	return m->state == SYS_MEMBER_JOINED &&
		       (!lists_rank(&host->inventory, m->rank) || has_unlisted(db, host))
		   ? host
		   : NULL;
}

/* Asks them once in a pass. Returns whether an answer is still awaited. */
static bool
await_hosts(struct srv_health *s, const struct sys_db *db)
{
	struct srv_relist *x          = &s->relist;
	bool               asks       = x->asked_ms == 0;
	bool               is_waiting = false;

	if (asks)
		x->asked_ms = loop_now_ms(s->loop);
	for (size_t i = 0; i < sys_db_members(db).n; i++) {
		struct srv_health_host *host = unfinished_host(s, db, i);

		if (host != NULL && asks)
			srv_schedule_host(host);
		is_waiting |=
		    host != NULL && host->check.awaited && host->check.finished_ms <= x->asked_ms;
	}
	if (!is_waiting)
		x->asked_ms = 0;
	return is_waiting;
}

/* Returns whether a host needs a further pass. */
static bool
enqueue_unlisted(struct srv_health *s, const struct sys_db *db)
{
	bool is_left = false;

	for (size_t i = 0; i < sys_db_members(db).n; i++) {
		const struct srv_health_host *host = unfinished_host(s, db, i);

		if (host == NULL)
			continue;
		is_left = true;
		vec_foreach (&host->inventory.strays, shard)
			if (sys_db_pool(db, &shard->pool) == NULL)
				enqueue(&s->relist, &shard->pool);
	}
	return is_left;
}

static void
run_pass(struct loop_timer *timer, void *arg)
{
	struct srv_health   *s  = arg;
	const struct sys_db *db = rebuilt_db(s);
	struct sys_pools     pools;
	bool                 is_left;

	if (db == NULL || s->relist.n_running > 0)
		return;
	if (srv_hosts_update(s) < 0 || await_hosts(s, db)) {
		loop_timer_start(timer, PAUSE_MIN_MS, 0);
		return;
	}
	is_left = enqueue_unlisted(s, db);
	pools   = sys_db_pools(db);
	for (size_t i = 0; i < pools.n; i++)
		if (pools.v[i]->state == SYS_POOL_READY && pools.v[i]->n_tiers == 0)
			enqueue(&s->relist, &pools.v[i]->uuid);
	if (is_left || s->relist.queue.n > 0)
		run_imports(s);
}

void
srv_relist_wake(struct srv_health *s)
{
	struct srv_relist   *x  = &s->relist;
	const struct sys_db *db = rebuilt_db(s);

	if (db == NULL || (x->map_version == sys_db_map_version(db) && loop_timer_active(x->timer)))
		return;
	if (x->map_version != sys_db_map_version(db))
		x->pause_ms = PAUSE_MIN_MS;
	x->map_version = sys_db_map_version(db);
	loop_timer_start(x->timer, PAUSE_MIN_MS, 0);
}

int
srv_relist_init(struct srv_health *s)
{
	s->relist.pause_ms = PAUSE_MIN_MS;
	return loop_timer_new(s->loop, run_pass, s, &s->relist.timer);
}

void
srv_relist_fini(struct srv_health *s)
{
	s->relist.timer = loop_timer_free(s->relist.timer);
	vec_fini(&s->relist.queue);
}
