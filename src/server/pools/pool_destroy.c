/*
 * Destroying a pool (ms-pools.md §6): no containers, nobody connected, the record marked, the storage
 * freed on every rank, the record removed. From the mark on there is no way back; what is left undone is
 * done by the next destroy, the next leader or when an engine of this host comes up again.
 *
 * A pool without a record has only its storage freed. If that is interrupted, it stays unlisted.
 */
#include <string.h>

#include "common/advice.h"
#include "common/der.h"
#include "common/log.h"
#include "harness/embedded.h"
#include "server/pools/pool_name.h"
#include "server/pools/pool_private.h"

struct destroy {
	struct srv_pools       *s;
	struct srv_destroy_opts o;
	char                   *sys;
	uint64_t                deadline_ms; /* loop time */
	struct rpc_status       evicted;     /* how the eviction failed, if it did */
	char                   *absent;      /* ranks that cannot be told */
	struct srv_pool_name    name;        /* outlives the record */
	bool                    has_no_record;
};

static void
finish(struct destroy *d, const struct rpc_status *failed)
{
	if (!d->o.locked)
		srv_pool_unlock(d->s, &d->o.pool);
	d->o.cb(failed, d->o.arg);
	rpc_status_fini(&d->evicted);
	free(d->absent);
	free(d->sys);
	free(d);
}

static void
finish_error(struct destroy *d, int err, const struct fault *f)
{
	struct rpc_status failed = RPC_STATUS_INIT;
	struct fault      copy   = FAULT_INIT;

	if (f != NULL)
		copy = *f;
	srv_error_status(err, &copy, &failed);
	finish(d, &failed);
	rpc_status_fini(&failed);
}

static void
finish_db_error(struct destroy *d, int err, const struct fault *f)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	srv_db_status(d->s->database, err, f, &failed);
	finish(d, &failed);
	rpc_status_fini(&failed);
}

static uint64_t
time_left(const struct destroy *d)
{
	uint64_t now = loop_now_ms(d->s->loop);

	return d->deadline_ms > now ? d->deadline_ms - now : 1;
}

/* ---- the storage ---- */

static void
removed(int err, const struct fault *f, void *arg)
{
	struct destroy *d = arg;

	if (err < 0) {
		finish_db_error(d, err, f);
		return;
	}
	log_info("pool %s destroyed", d->name.s);
	finish(d, NULL);
}

static void
located_again(const struct srv_pool_location *found, void *arg)
{
	removed(0, NULL, arg);
}

static void
absent_noted(int err, const struct fault *f, void *arg)
{
	struct destroy *d = arg;

	/* No change of the database tells health that its lists of the hosts' pools are outdated. */
	if (err == 0 && d->has_no_record) {
		if (d->s->locate(&d->o.pool, located_again, d, d->s->locate_arg) < 0)
			removed(0, NULL, d);
		return;
	}
	if (err == 0)
		err = srv_db_get(d->s->database) == NULL
			  ? -ECANCELED
			  : sys_db_pool_remove(srv_db_get(d->s->database), &d->o.pool, removed, d);
	if (err < 0)
		finish_db_error(d, err, f);
}

/* The record goes last: while it is there somebody tries again. */
static void
remove_record(struct destroy *d)
{
	int r = srv_db_get(d->s->database) == NULL ? -ECANCELED
				 : srv_pool_note_left(d->s, &d->o.pool, d->absent, absent_noted, d);

	if (r <= 0)
		absent_noted(r, NULL, d);
}

static void
storage_freed(int err, const struct fault *f, ProtobufCMessage *resp, void *arg)
{
	struct destroy   *d      = arg;
	struct rpc_status failed = RPC_STATUS_INIT;

	if (err < 0) {
		finish_error(d, err, f);
	} else if (srv_pool_status(resp) != 0) {
		rpc_status_from_daos(&failed, srv_pool_status(resp));
		finish(d, &failed);
		rpc_status_fini(&failed);
	} else {
		remove_record(d);
	}
}

/*
 * Asks all ranks of the group, not the pool's service: that may be gone already, and ranks that were
 * excluded from the pool and are back hold parts of it too.
 */
static void
free_storage(struct destroy *d)
{
	struct sys_members         ms    = sys_db_members(srv_db_get(d->s->database));
	struct sys_group_member   *group = calloc(ms.n + 1, sizeof(*group));
	_cleanup_(freep) uint32_t *ranks = calloc(ms.n + 1, sizeof(*ranks));
	Mgmt__PoolDestroyReq       req   = MGMT__POOL_DESTROY_REQ__INIT;
	struct fault               f     = FAULT_INIT;
	int                        r     = -ENOMEM;

	if (group != NULL && ranks != NULL) {
		size_t n = srv_pool_reachable(d->s, group);

		for (size_t i = 0; i < n; i++)
			ranks[i] = group[i].rank;
		req.sys         = d->sys;
		req.id          = d->o.pool.s;
		req.force       = d->o.force;
		req.recursive   = d->o.recursive;
		req.svc_ranks   = ranks;
		req.n_svc_ranks = n;
		free(d->absent);
		r = srv_pool_absent(d->s, ranks, n, &d->absent);
		if (r == 0 && n == 0)
			r = fault_plain(&f, -ENOENT, "%s", SRV_TEXT_EMPTY_GROUP);
		if (r == 0)
			r = srv_engine_call(d->s, DRPC_MGMT_POOL_DESTROY, &req.base,
					    &mgmt__pool_destroy_resp__descriptor, time_left(d),
					    storage_freed, d, NULL);
	}
	free(group);
	if (r < 0)
		finish_error(d, r, &f);
}

/* ---- the record ---- */

static void
marked(int err, const struct fault *f, void *arg)
{
	struct destroy *d = arg;

	if (err < 0 || srv_db_get(d->s->database) == NULL)
		finish_db_error(d, err < 0 ? err : -ECANCELED, f);
	else if (d->evicted.code != RPC_OK && !d->o.force)
		finish(d, &d->evicted);
	else
		free_storage(d);
}

static void
mark(struct destroy *d)
{
	struct sys_pool_change c = {.set_state = true, .state = SYS_POOL_DESTROYING};
	int                    r = srv_db_get(d->s->database) == NULL
				       ? -ECANCELED
				       : sys_db_pool_update(srv_db_get(d->s->database), &d->o.pool, &c, marked, d);

	if (r < 0)
		finish_db_error(d, r, NULL);
}

/* ---- who uses it ---- */

/* Whether the pool stays as it is when its connections could not be ended. */
static bool
is_refusal(const struct rpc_status *st)
{
	return st->detail != RPC_DETAIL_DAOS_STATUS || st->daos_status == -DER_BUSY ||
	       st->daos_status == -DER_NO_SERVICE;
}

static void
evicted(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct destroy *d = arg;

	if (failed != NULL) {
		char text[1200];

		log_notice("pool %s: connections were not ended: %s", d->name.s,
			   rpc_status_format(failed, text, sizeof(text)));
		if (!d->o.force && is_refusal(failed)) {
			finish(d, failed);
			return;
		}
		(void)rpc_status_copy(&d->evicted, failed); /* without memory the pool goes */
	}
	mark(d);
}

/* All ranks of the pool's service, also those that are down now. */
static void
name_service(const struct destroy *d, uint32_t **ranks, size_t *n)
{
	const struct sys_pool *p = sys_db_pool(srv_db_get(d->s->database), &d->o.pool);

	*ranks = p != NULL ? p->replicas : NULL;
	*n     = p != NULL ? p->n_replicas : 0;
}

static void
evict(struct destroy *d)
{
	Mgmt__PoolEvictReq   req    = MGMT__POOL_EVICT_REQ__INIT;
	struct rpc_status    failed = RPC_STATUS_INIT;
	struct srv_pool_opts o      = {.method  = "PoolEvict",
				       .req     = &req.base,
				       .locked  = true,
				       .time_ms = time_left(d),
				       .cb      = evicted,
				       .arg     = d};

	req.sys           = d->sys;
	req.id            = d->o.pool.s;
	req.destroy       = true;
	req.force_destroy = d->o.force;
	name_service(d, &req.svc_ranks, &req.n_svc_ranks);
	if (srv_pool_call(d->s, &o, &failed) < 0) { /* nobody was asked */
		if (d->o.force)
			mark(d);
		else
			finish(d, &failed);
	}
	rpc_status_fini(&failed);
}

static void
finish_without_service(struct destroy *d)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	rpc_status_from_daos_reason(
	    &failed, -DER_NOTREPLICA,
	    "no rank that answered has the pool's service; " MARK_FIX
	    "if " CMD_NAME("dmg system health") " reports POOL_MISSING, add --force --recursive");
	finish(d, &failed);
	rpc_status_fini(&failed);
}

static int
refuse_containers(const struct sys_db *db, const struct uuid *pool, struct fault *f)
{
	const struct sys_pool *p = db != NULL ? sys_db_pool(db, pool) : NULL;
	int r = fault_set(f, FAULT_SERVER_POOL_HAS_CONTAINERS,
			  "cannot destroy a pool with existing containers");

	fault_advise(f, ADVICE(INSPECT), "destroy the containers first");
	fault_advise(f, ADVICE(DESTROY_POOL, .pool = pool->s),
		     "if none of them is needed, destroy them with pool %s: " CMD_HARM(
			 DESTROY_POOL, "dmg pool destroy --recursive " ARG),
		     p != NULL && !str_empty(p->label) ? p->label : pool->s, pool->s);
	return r;
}

static void
containers_known(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg)
{
	struct destroy *d = arg;
	struct fault    f = FAULT_INIT;

	if (failed != NULL && failed->detail == RPC_DETAIL_DAOS_STATUS &&
	    failed->daos_status == -DER_NOTREPLICA)
		finish_without_service(d);
	else if (failed != NULL)
		finish(d, failed);
	else if (((Mgmt__ListContResp *)resp)->n_containers > 0)
		finish_error(d, refuse_containers(srv_db_get(d->s->database), &d->o.pool, &f), &f);
	else if (srv_db_get(d->s->database) == NULL)
		finish_db_error(d, -ECANCELED, NULL);
	else
		evict(d);
}

static int
ask_for_containers(struct destroy *d, struct rpc_status *ret)
{
	Mgmt__ListContReq    req = MGMT__LIST_CONT_REQ__INIT;
	struct srv_pool_opts o   = {.method  = "ListContainers",
				    .req     = &req.base,
				    .locked  = true,
				    .time_ms = time_left(d),
				    .cb      = containers_known,
				    .arg     = d};

	req.sys = d->sys;
	req.id  = d->o.pool.s;
	name_service(d, &req.svc_ranks, &req.n_svc_ranks);
	return srv_pool_call(d->s, &o, ret);
}

/* ---- the beginning ---- */

static void
finish_not_found(struct destroy *d)
{
	struct rpc_status failed = RPC_STATUS_INIT;

	rpc_status_pool_not_found(&failed, d->o.pool.s, NULL, NULL);
	finish(d, &failed);
	rpc_status_fini(&failed);
}

/* Engines also confirm the destruction of a pool that they never had, which would hide a typing error. */
static void
located(const struct srv_pool_location *found, void *arg)
{
	struct destroy *d = arg;

	if (srv_db_if_leading(d->s->database) == NULL || d->s->host->stopping)
		finish_db_error(d, -ECANCELED, NULL);
	else if (rank_set_empty(&found->ranks))
		finish_not_found(d);
	else
		free_storage(d);
}

static void
begin_without_record(struct destroy *d)
{
	int r;

	d->has_no_record = true;
	r                = d->s->locate(&d->o.pool, located, d, d->s->locate_arg);
	if (r < 0)
		finish_db_error(d, r, NULL);
}

static void
begin_posted(void *arg)
{
	struct destroy        *d      = arg;
	const struct sys_pool *p      = srv_db_get(d->s->database) == NULL
					    ? NULL
					    : sys_db_pool(srv_db_get(d->s->database), &d->o.pool);
	struct rpc_status      failed = RPC_STATUS_INIT;
	struct fault           f      = FAULT_INIT;

	if (p == NULL && d->o.unlisted) {
		begin_without_record(d);
	} else if (p == NULL) {
		finish_not_found(d);
	} else if (sys_pool_is_held(p) && !d->o.recursive) {
		finish_error(d, srv_pool_refuse_held(p, &f), &f);
	} else if (sys_pool_is_held(p)) {
		mark(d);
	} else if (p->state == SYS_POOL_DESTROYING) {
		free_storage(d);
	} else if (d->o.recursive) {
		evict(d);
	} else if (ask_for_containers(d, &failed) < 0) {
		finish(d, &failed);
	}
	rpc_status_fini(&failed);
}

int
srv_pool_destroy(struct srv_pools *s, const struct srv_destroy_opts *o, struct rpc_status *ret)
{
	struct destroy *d   = calloc(1, sizeof(*d));
	char           *sys = strdup(o->sys != NULL ? o->sys : s->cfg->name);
	struct fault    f   = FAULT_INIT;
	int             r   = d == NULL || sys == NULL ? -ENOMEM : 0;

	if (r == 0 && !o->locked)
		r = srv_pool_lock(s, &o->pool, &f);
	if (r == 0) {
		*d = (struct destroy){
		    .s = s, .o = *o, .sys = sys, .deadline_ms = loop_now_ms(s->loop) + o->time_ms};
		d->name = srv_pool_name(srv_db_get(s->database), &o->pool);
		r = loop_post(s->loop, begin_posted, d);
		if (r < 0 && !o->locked)
			srv_pool_unlock(s, &o->pool);
	}
	if (r < 0) {
		free(sys);
		free(d);
		srv_error_status(r, &f, ret);
	}
	return r;
}

/* ---- PoolDestroy ---- */

static void
reply(const struct rpc_status *failed, void *arg)
{
	Mgmt__PoolDestroyResp resp = MGMT__POOL_DESTROY_RESP__INIT;

	if (failed != NULL)
		rpc_call_fail(arg, failed);
	else
		rpc_call_reply(arg, &resp.base);
}

/* The embedded engine does not wait for a rank that is down: see srv_pool_reachable(). */
static int
check_holds(const struct srv_pools *s, const struct uuid *pool, struct rpc_status *ret)
{
	const struct sys_pool     *p      = sys_db_pool(srv_db_get(s->database), pool);
	const struct har_instance *engine = srv_ready_engine(s);
	struct fault               f      = FAULT_INIT;
	int                        r;

	if (p == NULL || engine == NULL || har_embedded_owns_storage(engine))
		return 0;
	r = srv_guard_destruction(srv_db_get(s->database), p, &f);
	if (r < 0)
		srv_error_status(r, &f, ret);
	return r;
}

void
srv_pool_destroy_request(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__PoolDestroyReq *req    = (const Mgmt__PoolDestroyReq *)msg;
	struct srv_pools           *s      = arg;
	struct rpc_status           failed = RPC_STATUS_INIT;
	struct srv_destroy_opts     o      = {.sys       = req->sys,
					      .force     = req->force,
					      .recursive = req->recursive,
					      .unlisted  = req->force && req->recursive,
					      .time_ms   = srv_call_time_ms(call),
					      .cb        = reply,
					      .arg       = call};

	if (srv_pool_resolve(s, req->id, &o.pool, &failed) < 0 ||
	    check_holds(s, &o.pool, &failed) < 0 || srv_pool_destroy(s, &o, &failed) < 0)
		rpc_call_fail(call, &failed);
	rpc_status_fini(&failed);
}
