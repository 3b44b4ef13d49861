/*
 * What the leader does about pools by itself: it takes what their services report, and cleans up what
 * somebody began and nobody ended.
 *
 * A pool in Destroying is destroyed again when this replica begins to lead and when an engine of this host
 * comes up. One in Creating that this leader did not begin may still become one: the engine that creates it
 * is left in peace until it is gone, started anew, or has had its time. Then the pool's service is looked
 * for; if it answers the pool is ready, if not the pool is destroyed.
 */
#include <string.h>

#include "common/log.h"
#include "common/ranks.h"
#include "server/pools/pool_name.h"
#include "server/pools/pool_private.h"

#define CLEAN_AGAIN_MS 30000

/* ---- reports of pool services ---- */

static void
replicas_stored(int err, const struct fault *f, void *arg)
{
	char text[1200];

	if (err < 0)
		log_notice("the ranks a pool service reported were not stored: %s",
			   fault_format(f, text, sizeof(text)));
}

void
srv_pool_reported(struct srv_pools *s, const struct srv_event *e)
{
	struct sys_pool_change c = {
	    .by_service = true, .replicas = e->svc_reps, .n_replicas = e->n_svc_reps};
	struct uuid pool;
	int         r;

	if (!e->has_svc || e->n_svc_reps == 0 ||
	    uuid_from_text(e->pool_uuid == NULL ? "" : e->pool_uuid, &pool) < 0) {
		log_notice("an event of a pool service says neither pool nor ranks");
		return;
	}
	r = sys_db_pool_update(srv_db_get(s->database), &pool, &c, replicas_stored, s);
	if (r < 0)
		log_error("the service ranks of pool %s were not stored: %s",
			  srv_pool_name(srv_db_get(s->database), &pool).s, strerror(-r));
}

/* ---- leftovers ---- */

static void
cleaned(const struct rpc_status *failed, void *arg)
{
	struct srv_pools *s = arg;
	char               text[1200];

	if (failed == NULL || s->host->stopping)
		return;
	log_error("a leftover pool is not cleaned up yet: %s",
		  rpc_status_format(failed, text, sizeof(text)));
	if (!loop_timer_active(s->left_timer))
		loop_timer_start(s->left_timer, CLEAN_AGAIN_MS, 0);
}

static void
clean(struct srv_pools *s, const struct uuid *pool)
{
	struct rpc_status       failed = RPC_STATUS_INIT;
	struct srv_destroy_opts o      = {.pool      = *pool,
					  .force     = true,
					  .recursive = true,
					  .time_ms   = SRV_POOL_TIME_MS,
					  .cb        = cleaned,
					  .arg       = s};

	log_notice("pool %s was left unfinished and is removed",
		   srv_pool_name(srv_db_get(s->database), pool).s);
	if (srv_pool_destroy(s, &o, &failed) < 0)
		cleaned(&failed, s);
	rpc_status_fini(&failed);
}

/* ---- creations without an owner ---- */

struct orphan {
	struct srv_pools *s;
	struct uuid        pool;
};

static void
service_sought(int err, const struct fault *f, ProtobufCMessage *msg, void *arg)
{
	struct orphan             *o    = arg;
	struct srv_pools          *s    = o->s;
	const Mgmt__PoolQueryResp *resp = (const Mgmt__PoolQueryResp *)msg;
	struct sys_pool_change     c    = {.by_service = true};

	srv_pool_unlock(s, &o->pool);
	if (err == -EAGAIN || srv_db_get(s->database) == NULL || !srv_db_is_leading(s->database)) {
		log_debug("pool %s is looked for later", o->pool.s);
	} else if (err == 0 && resp->status == 0 && resp->n_svc_reps > 0) {
		log_notice("pool %s has been created after all",
			   srv_pool_name(srv_db_get(s->database), &o->pool).s);
		c.replicas   = resp->svc_reps;
		c.n_replicas = resp->n_svc_reps;
		err = sys_db_pool_update(srv_db_get(s->database), &o->pool, &c, replicas_stored, s);
		if (err < 0)
			log_error("pool %s was not stored: %s",
				  srv_pool_name(srv_db_get(s->database), &o->pool).s,
				  strerror(-err));
	} else {
		clean(s, &o->pool);
	}
	free(o);
}

/* Asks all ranks of a pool whether they are its service. */
static int
seek_service(struct srv_pools *s, const struct sys_pool *p)
{
	Mgmt__PoolQueryReq         req   = MGMT__POOL_QUERY_REQ__INIT;
	struct rank_set            ranks = RANK_SET_INIT;
	_cleanup_(freep) uint32_t *list  = NULL;
	struct orphan             *o     = calloc(1, sizeof(*o));
	int                        r = o == NULL ? -ENOMEM : rank_set_parse(&ranks, p->ranks, NULL);

	if (r == 0)
		r = rank_set_array(&ranks, &list, &req.n_svc_ranks);
	rank_set_fini(&ranks);
	if (r == 0)
		r = srv_pool_lock(s, &p->uuid, NULL);
	if (r == 0) {
		*o            = (struct orphan){.s = s, .pool = p->uuid};
		req.sys       = s->cfg->name;
		req.id        = (char *)(uintptr_t)p->uuid.s;
		req.svc_ranks = list;
		r             = srv_engine_call(s, DRPC_MGMT_POOL_QUERY, &req.base,
						&mgmt__pool_query_resp__descriptor, SRV_POOL_TIME_MS,
						service_sought, o, NULL);
		if (r < 0)
			srv_pool_unlock(s, &p->uuid);
	}
	if (r < 0)
		free(o);
	return r;
}

/* Whether the engine that was told to create the pool can no longer be at it. */
static bool
creation_is_over(const struct srv_pools *s, const struct sys_pool *p)
{
	const struct sys_member *m = sys_db_member(srv_db_get(s->database), p->creator);

	return p->creator_incarnation == 0 || m == NULL ||
	       m->incarnation != p->creator_incarnation ||
	       (m->state != SYS_MEMBER_JOINED && m->state != SYS_MEMBER_READY) ||
	       loop_wall_ms(s->loop) > p->last_update_ns / 1000000 + SRV_CREATE_TIME_MS;
}

void
srv_pools_check(struct srv_pools *s, bool all)
{
	struct sys_pools pools;
	bool             waits = false;

	if (!srv_db_is_leading(s->database) || s->host->stopping ||
	    srv_db_get(s->database) == NULL || (!all && !s->orphans) || srv_ready_engine(s) == NULL)
		return;
	pools = sys_db_pools(srv_db_get(s->database));
	for (size_t i = 0; i < pools.n; i++) {
		const struct sys_pool *p = pools.v[i];
		int                    r = 0;

		if (p->state == SYS_POOL_READY || srv_pool_is_locked(s, &p->uuid))
			continue;
		if (p->state == SYS_POOL_DESTROYING && all)
			clean(s, &p->uuid);
		if (p->state == SYS_POOL_CREATING && creation_is_over(s, p))
			r = seek_service(s, p);
		else if (p->state == SYS_POOL_CREATING)
			waits = true;
		if (r < 0)
			log_error("pool %s cannot be looked for: %s",
				  srv_pool_name_of(p->uuid.s, p->label).s, strerror(-r));
	}
	s->orphans = waits;
	if (waits)
		loop_timer_start(s->check_timer, SRV_CREATE_TIME_MS, 0);
}

static void
check_again(struct loop_timer *t, void *arg)
{
	srv_pools_check(arg, false);
}

static void
check_left_again(struct loop_timer *t, void *arg)
{
	srv_pools_check(arg, true);
	srv_pool_check_left(arg);
}

int
srv_pools_init(struct srv_pools *s)
{
	int r = loop_timer_new(s->loop, check_again, s, &s->check_timer);

	return r < 0 ? r : loop_timer_new(s->loop, check_left_again, s, &s->left_timer);
}

void
srv_pools_fini(struct srv_pools *s)
{
	vec_fini(&s->locks);
	vec_fini(&s->creates);
	vec_fini(&s->evictions);
	s->evict_timer = loop_timer_free(s->evict_timer);
	s->check_timer = loop_timer_free(s->check_timer);
	s->left_timer  = loop_timer_free(s->left_timer);
}
