/*
 * Destroying a pool (ms-pools.md §6): no containers, nobody connected, the record marked, the storage
 * freed on its ranks, the record removed. From the mark on there is no way back; what is left undone is
 * done by the next destroy, the next leader or when an engine of this host comes up again.
 *
 * A pool without a record has only its storage freed. If that is interrupted, it stays unlisted.
 */
#include <assert.h>
#include <string.h>

#include "common/advice.h"
#include "common/der.h"
#include "common/log.h"
#include "embedded/pool_ext.h"
#include "harness/embedded.h"
#include "plan/plan.pb-c.h"
#include "server/poolquery/poolquery.h"
#include "server/request/pool_name.h"
#include "server/pools/pool_private.h"
#include "system/reservation.h"

/* What the database says of the pool. It decides which steps apply. */
enum record {
	RECORD_NONE,
	RECORD_LIVE, /* the pool may have clients */
	RECORD_HELD,
	RECORD_MARKED, /* as Destroying */
};

struct destroy {
	struct srv_op           op;
	struct srv_pools       *s;
	struct srv_destroy_opts o;
	char                   *sys;
	struct srv_pool_name    name; /* outlives the record */
	enum record             record;
	bool                    has_files;   /* without a record: a host has reported some */
	bool                    has_clients; /* only a dry run asks */
	struct rpc_status       evict_error; /* to report after the mark */
	char                   *absent_ranks;
};

static bool
is_listed(const void *arg)
{
	const struct destroy *d = arg;

	return d->record != RECORD_NONE;
}

static bool
is_unlisted(const void *arg)
{
	return !is_listed(arg);
}

static bool
is_live(const void *arg)
{
	const struct destroy *d = arg;

	return d->record == RECORD_LIVE;
}

static int
refuse_unknown_pool(struct destroy *d)
{
	/* A client that repeats its request takes this error for success. */
	assert(d->op.db != NULL);

	rpc_status_pool_not_found(&d->op.status, d->o.pool.s, NULL, NULL);
	return -ENOENT;
}

/* All ranks of the pool's service, also those that are down now. */
static void
name_service(const struct destroy *d, uint32_t **ranks, size_t *n)
{
	const struct sys_pool *p = sys_db_pool(d->op.db, &d->o.pool);

	*ranks = p != NULL ? p->replicas : NULL;
	*n     = p != NULL ? p->n_replicas : 0;
}

/* The lock keeps only this leader from renaming the pool, and another may have led meanwhile. */
static int
check_prefix(struct destroy *d)
{
	return srv_scope_check_record(sys_db_pool(d->op.db, &d->o.pool), d->o.prefix,
				      &d->op.status);
}

/* ---- the steps ---- */

static int
destroy_read_record(void *arg)
{
	struct destroy        *d = arg;
	const struct sys_pool *p = sys_db_pool(d->op.db, &d->o.pool);

	if (p == NULL && !d->o.unlisted)
		return refuse_unknown_pool(d);
	if (p != NULL && sys_pool_is_held(p) && !d->o.recursive)
		return srv_pool_refuse_held(p, &d->op.fault);

	if (p == NULL)
		d->record = RECORD_NONE;
	else if (sys_pool_is_held(p))
		d->record = RECORD_HELD;
	else if (p->state == SYS_POOL_DESTROYING)
		d->record = RECORD_MARKED;
	else
		d->record = RECORD_LIVE;
	return SRV_STEP_NEXT;
}

static int
destroy_locate(void *arg)
{
	struct destroy *d = arg;

	return srv_pool_step_locate(d->s, &d->op, &d->o.pool);
}

/* Without the leadership the list may be incomplete, so a step of its own judges it. */
static int
destroy_locate_done(void *arg, const struct srv_outcome *outcome)
{
	struct destroy                 *d     = arg;
	const struct srv_pool_location *found = outcome->value;

	d->has_files = !rank_set_empty(&found->ranks);
	return SRV_STEP_NEXT;
}

/* Engines also confirm the destruction of a pool that they never had, which would hide a typing error. */
static int
destroy_check_files(void *arg)
{
	struct destroy *d = arg;

	if (!d->has_files)
		return refuse_unknown_pool(d);
	return SRV_STEP_NEXT;
}

static int
destroy_list_containers(void *arg)
{
	struct destroy   *d   = arg;
	Mgmt__ListContReq req = MGMT__LIST_CONT_REQ__INIT;

	/* In a dry run, this request stands for the eviction, which also needs the service. */
	if (d->o.recursive && (d->o.force || !d->o.dry_run))
		return SRV_STEP_NEXT;
	req.sys = d->sys;
	req.id  = d->o.pool.s;
	name_service(d, &req.svc_ranks, &req.n_svc_ranks);
	return srv_pool_step_call(d->s, &d->op, "ListContainers", &req.base,
				  srv_op_time_left_ms(&d->op));
}

static int
refuse_containers(const struct sys_db *db, const struct uuid *pool, struct fault *f)
{
	const struct sys_pool *p = db != NULL ? sys_db_pool(db, pool) : NULL;
	int                    r = fault_set(f, FAULT_SERVER_POOL_HAS_CONTAINERS,
					     "cannot destroy a pool with existing containers");

	fault_advise(f, ADVICE(INSPECT), "destroy the containers first");
	fault_advise(f, ADVICE(DESTROY_POOL, .pool = pool->s),
		     "if none of them is needed, destroy them and the pool %s: " CMD_HARM(
			 DESTROY_POOL, "dmg pool destroy --recursive " ARG),
		     p != NULL && !str_empty(p->label) ? p->label : pool->s, pool->s);
	return r;
}

static int
destroy_list_containers_done(void *arg, const struct srv_outcome *outcome)
{
	struct destroy           *d      = arg;
	const struct rpc_status  *failed = outcome->failed;
	const Mgmt__ListContResp *resp   = outcome->value;

	if (failed != NULL && failed->detail == RPC_DETAIL_DAOS_STATUS &&
	    failed->daos_status == -DER_NOTREPLICA)
		return srv_op_fail_daos(
		    &d->op, -DER_NOTREPLICA,
		    "no rank that answered has the pool's service; " MARK_FIX "if " CMD_NAME(
			"dmg system health") " reports POOL_MISSING, add --force --recursive");
	if (failed != NULL)
		return srv_op_fail(&d->op, failed);
	if (resp->n_containers > 0 && !d->o.recursive)
		return refuse_containers(d->op.db, &d->o.pool, &d->op.fault);
	return SRV_STEP_NEXT;
}

static int
destroy_evict(void *arg)
{
	struct destroy    *d   = arg;
	Mgmt__PoolEvictReq req = MGMT__POOL_EVICT_REQ__INIT;
	int                r   = check_prefix(d);

	if (r < 0)
		return r;
	req.sys           = d->sys;
	req.id            = d->o.pool.s;
	req.destroy       = true;
	req.force_destroy = d->o.force;
	name_service(d, &req.svc_ranks, &req.n_svc_ranks);
	r = srv_pool_step_call(d->s, &d->op, "PoolEvict", &req.base, srv_op_time_left_ms(&d->op));
	if (r < 0 && d->o.force) {
		rpc_status_fini(&d->op.status);
		return SRV_STEP_NEXT;
	}
	return r;
}

/* Whether the pool stays as it is when its connections could not be ended. */
static bool
is_refusal(const struct rpc_status *st)
{
	return st->detail != RPC_DETAIL_DAOS_STATUS || st->daos_status == -DER_BUSY ||
	       st->daos_status == -DER_NO_SERVICE;
}

/* The service has found no client, and has only failed to note that it takes no new one. */
static bool
lacks_space(const struct rpc_status *st)
{
	return st->detail == RPC_DETAIL_DAOS_STATUS && st->daos_status == -DER_NOSPACE;
}

static int
destroy_evict_done(void *arg, const struct srv_outcome *outcome)
{
	struct destroy *d = arg;
	char            text[1200];

	if (outcome->failed == NULL)
		return SRV_STEP_NEXT;
	log_notice("pool %s: connections were not ended: %s", d->name.s,
		   rpc_status_format(outcome->failed, text, sizeof(text)));
	if (d->o.force || lacks_space(outcome->failed))
		return SRV_STEP_NEXT;
	if (is_refusal(outcome->failed))
		return srv_op_fail(&d->op, outcome->failed);
	/* The pool may refuse connections by now, so its record must not stay Ready. */
	return rpc_status_copy(&d->evict_error, outcome->failed);
}

static int
destroy_mark(void *arg)
{
	struct destroy        *d      = arg;
	struct sys_pool_change change = {.set_state = true, .state = SYS_POOL_DESTROYING};
	int                    r;

	if (d->record == RECORD_MARKED)
		return SRV_STEP_NEXT;
	r = check_prefix(d);
	if (r < 0)
		return r;
	r = sys_db_pool_update(d->op.db, &d->o.pool, &change, srv_op_on_commit, d);
	return srv_op_wait_for_commit(&d->op, r);
}

static int
destroy_mark_done(void *arg, const struct srv_outcome *outcome)
{
	struct destroy *d = arg;

	if (outcome->failed != NULL)
		return srv_op_fail(&d->op, outcome->failed);
	d->record = RECORD_MARKED;
	if (d->evict_error.code != RPC_OK)
		return srv_op_fail(&d->op, &d->evict_error);
	return SRV_STEP_NEXT;
}

/*
 * Chooses the ranks to ask now, and notes those that are asked when they return. The pool's service
 * cannot tell them: it may be gone, and ranks that it has excluded or never accepted hold shards too.
 */
static int
choose_ranks(struct destroy *d, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set  reachable = RANK_SET_INIT;
	size_t                                    n         = sys_db_members(d->op.db).n;
	_cleanup_(freep) struct sys_group_member *group     = calloc(n + 1, sizeof(*group));
	struct sys_members                        members   = sys_db_members(d->op.db);
	const struct rank_set                    *shards =
            is_listed(d) ? srv_pool_shard_ranks(d->s, &d->o.pool) : NULL;
	int r = 0;

	if (group == NULL)
		return -ENOMEM;
	n = srv_pool_reachable(d->s, group);
	/* A leader that presumes an outage awaits all ranks, until it has seen which of them run. */
	if (n == 0 && sys_members_any_available(&members))
		return srv_op_fail_daos(&d->op, -DER_AGAIN,
					"the leader does not know yet which ranks run");
	if (n == 0)
		return fault_plain(&d->op.fault, -ENOENT, "%s", SRV_TEXT_EMPTY_GROUP);
	for (size_t i = 0; r == 0 && i < n; i++)
		r = rank_set_add(&reachable, group[i].rank);
	if (r == 0)
		r = shards != NULL ? rank_set_intersect(&reachable, shards, ret)
				   : rank_set_copy(ret, &reachable);
	if (r < 0)
		return r;
	return srv_pool_absent(d->s, shards, ret, &d->absent_ranks);
}

static int
destroy_free_storage(void *arg)
{
	struct destroy                          *d     = arg;
	_cleanup_(rank_set_fini) struct rank_set asked = RANK_SET_INIT;
	_cleanup_(freep) uint32_t               *ranks = NULL;
	Mgmt__PoolDestroyReq                     req   = MGMT__POOL_DESTROY_REQ__INIT;
	size_t                                   n;
	int                                      r;

	/* A pool that has lost storage must never return to service. */
	assert(d->record == RECORD_MARKED || d->record == RECORD_NONE);

	r = choose_ranks(d, &asked);
	if (r < 0)
		return r;
	if (rank_set_empty(&asked)) /* all ranks of the pool are away */
		return SRV_STEP_NEXT;
	r = rank_set_array(&asked, &ranks, &n);
	if (r < 0)
		return r;

	req.sys         = d->sys;
	req.id          = d->o.pool.s;
	req.force       = d->o.force;
	req.recursive   = d->o.recursive;
	req.svc_ranks   = ranks;
	req.n_svc_ranks = n;

	r = srv_engine_call(d->s, DRPC_MGMT_POOL_DESTROY, &req.base,
			    &mgmt__pool_destroy_resp__descriptor, srv_op_time_left_ms(&d->op),
			    srv_op_on_engine, d, NULL);
	return srv_op_wait(r);
}

static int
destroy_free_storage_done(void *arg, const struct srv_outcome *outcome)
{
	struct destroy *d = arg;

	if (outcome->failed != NULL)
		return srv_pool_step_fail_call(d->s, &d->op, outcome);
	return srv_pool_step_check_status(d, outcome);
}

static int
destroy_note_absent(void *arg)
{
	struct destroy *d = arg;

	return srv_pool_step_note_left(d->s, &d->op, &d->o.pool, d->absent_ranks);
}

/* The record goes last: while it is there, somebody tries again. */
static int
destroy_remove_record(void *arg)
{
	struct destroy *d = arg;
	int             r;

	assert(d->record == RECORD_MARKED);
	r = sys_db_pool_remove(d->op.db, &d->o.pool, srv_op_on_commit, d);
	return srv_op_wait_for_commit(&d->op, r);
}

/* No change of the database tells health that its lists of the hosts' pools are outdated. */
static int
destroy_refresh_health(void *arg)
{
	struct destroy *d = arg;
	int             r = srv_pool_step_locate(d->s, &d->op, &d->o.pool);

	if (r < 0) { /* the pool is gone all the same */
		rpc_status_fini(&d->op.status);
		return SRV_STEP_NEXT;
	}
	return r;
}

/* No step needs the caller or time: a forced destroy of a silent pool must still reach the mark. */
static const struct srv_step destroy_steps[] = {
    {"read the record", SRV_NEEDS_LEADER, .start = destroy_read_record},
    {"locate the files", SRV_NEEDS_LEADER, .start = destroy_locate, .done = destroy_locate_done,
     .only_if = is_unlisted},
    {"check the files", SRV_NEEDS_LEADER, .start = destroy_check_files, .only_if = is_unlisted},
    {"list the containers", SRV_NEEDS_LEADER, .start = destroy_list_containers,
     .done = destroy_list_containers_done, .only_if = is_live},
    {"evict the handles", SRV_NEEDS_LEADER, .start = destroy_evict, .done = destroy_evict_done,
     .only_if = is_live},
    {"mark the record", SRV_NEEDS_DATABASE, .start = destroy_mark, .done = destroy_mark_done,
     .only_if = is_listed},
    {"free the storage", SRV_NEEDS_LEADER, .start = destroy_free_storage,
     .done = destroy_free_storage_done},
    {"record the absent ranks", SRV_NEEDS_DATABASE, .start = destroy_note_absent},
    {"remove the record", SRV_NEEDS_DATABASE, .start = destroy_remove_record, .only_if = is_listed},
    {"refresh health", SRV_NEEDS_NOTHING, .start = destroy_refresh_health, .only_if = is_unlisted},
};

static void
destroy_finish(void *arg, struct rpc_status *failed)
{
	struct destroy *d = arg;

	if (failed == NULL)
		log_info("pool %s destroyed", d->name.s);
	if (!d->o.locked)
		srv_pool_unlock(d->s, &d->o.pool);
	d->o.cb(failed, d->o.arg);
}

static void
destroy_fini(void *arg)
{
	struct destroy *d = arg;

	rpc_status_fini(&d->evict_error);
	free(d->absent_ranks);
	free(d->sys);
}

static const struct srv_op_type destroy_type = {
    .name    = "pool destroy",
    .size    = sizeof(struct destroy),
    .steps   = destroy_steps,
    .n_steps = ARRAY_SIZE(destroy_steps),
    .finish  = destroy_finish,
    .fini    = destroy_fini,
};

/* ---- the dry run: the same checks, and questions in place of the eviction ---- */

static bool
asks_for_clients(const void *arg)
{
	const struct destroy *d = arg;

	return d->record == RECORD_LIVE && !d->o.force;
}

/* The embedded engine tells of its clients with its containers. */
static int
plan_list_containers_done(void *arg, const struct srv_outcome *outcome)
{
	_cleanup_(pool_ext_freep) Embedded__PoolExtension *ext = NULL;
	struct destroy                                    *d   = arg;
	int r = destroy_list_containers_done(d, outcome);

	if (r != SRV_STEP_NEXT)
		return r;
	r              = pool_ext_read(outcome->value, &ext);
	d->has_clients = ext != NULL && ext->has_clients;
	return r < 0 ? r : SRV_STEP_NEXT;
}

static void
plan_on_clients(bool has_clients, void *arg)
{
	struct destroy *d = arg;

	d->has_clients |= has_clients;
	srv_op_on_done(d);
}

static int
plan_search_clients(void *arg)
{
	struct destroy        *d = arg;
	const struct sys_pool *p = sys_db_pool(d->op.db, &d->o.pool);

	if (p == NULL)
		return refuse_unknown_pool(d);
	return srv_op_wait(srv_search_clients(d->s->client, d->op.db, p, plan_on_clients, d));
}

static int
plan_reply(void *arg)
{
	struct destroy                          *d     = arg;
	const struct sys_pool                   *p     = sys_db_pool(d->op.db, &d->o.pool);
	_cleanup_(rank_set_fini) struct rank_set asked = RANK_SET_INIT;
	Plan__PoolDestruction                    plan  = PLAN__POOL_DESTRUCTION__INIT;
	int                                      r;

	if (d->has_clients && !d->o.force)
		return srv_op_fail_daos(&d->op, -DER_BUSY,
					"clients are connected; --force disconnects them");
	r = choose_ranks(d, &asked);
	if (r < 0)
		return r;
	plan.dry_run = true;
	plan.uuid    = d->o.pool.s;
	plan.label   = TEXT(p != NULL && p->label != NULL ? p->label : "");
	rpc_call_reply(d->o.arg, &plan.base);
	return SRV_STEP_NEXT;
}

static const struct srv_step plan_steps[] = {
    {"read the record", SRV_NEEDS_LEADER, .start = destroy_read_record},
    {"locate the files", SRV_NEEDS_LEADER, .start = destroy_locate, .done = destroy_locate_done,
     .only_if = is_unlisted},
    {"check the files", SRV_NEEDS_LEADER, .start = destroy_check_files, .only_if = is_unlisted},
    {"list the containers", SRV_NEEDS_LEADER, .start = destroy_list_containers,
     .done = plan_list_containers_done, .only_if = is_live},
    {"look for clients", SRV_NEEDS_LEADER, .start = plan_search_clients,
     .only_if = asks_for_clients},
    {"reply", SRV_NEEDS_LEADER, .start = plan_reply},
};

static void
plan_finish(void *arg, struct rpc_status *failed)
{
	struct destroy *d = arg;

	if (failed != NULL)
		rpc_call_fail(d->o.arg, failed);
}

static const struct srv_op_type plan_type = {
    .name    = "plan of a pool's destruction",
    .size    = sizeof(struct destroy),
    .steps   = plan_steps,
    .n_steps = ARRAY_SIZE(plan_steps),
    .finish  = plan_finish,
    .fini    = destroy_fini,
};

/* ---- the start ---- */

static int
destroy_post(struct srv_pools *s, const struct srv_destroy_opts *o)
{
	struct destroy *d = srv_op_new(s->runner, o->dry_run ? &plan_type : &destroy_type, o->time_ms);

	if (d == NULL)
		return -ENOMEM;
	d->op.caller = o->caller;
	d->s         = s;
	d->o         = *o;
	d->name      = srv_pool_name(srv_db_get(s->database), &o->pool);
	d->sys       = strdup(o->sys != NULL ? o->sys : s->cfg->name);
	if (d->sys == NULL) {
		srv_op_discard(&d->op);
		return -ENOMEM;
	}
	return srv_op_post(&d->op);
}

int
srv_pool_destroy(struct srv_pools *s, const struct srv_destroy_opts *o, struct rpc_status *ret)
{
	struct fault f = FAULT_INIT;
	int          r = 0;

	if (!o->locked)
		r = srv_pool_lock(s, &o->pool, &f);
	if (r < 0) {
		srv_error_status(r, &f, ret);
		return r;
	}
	r = destroy_post(s, o);
	if ((r < 0 || o->dry_run) && !o->locked)
		srv_pool_unlock(s, &o->pool);
	if (r < 0)
		srv_error_status(r, &f, ret);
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

static void
handle_request(struct rpc_call *call, const ProtobufCMessage *msg, void *arg, bool dry_run)
{
	const Mgmt__PoolDestroyReq *req    = (const Mgmt__PoolDestroyReq *)msg;
	struct srv_pools           *s      = arg;
	struct rpc_status           failed = RPC_STATUS_INIT;
	struct srv_destroy_opts     o      = {.sys       = req->sys,
					      .prefix    = srv_scope_of(call),
					      .force     = req->force,
					      .recursive = req->recursive,
					      .unlisted =
						  req->force && req->recursive && srv_scope_of(call) == NULL,
					      .dry_run = dry_run,
					      .time_ms = srv_call_time_ms(call),
					      .caller  = call,
					      .cb      = reply,
					      .arg     = call};

	if (srv_pool_resolve(s, req->id, &o.pool, &failed) < 0 ||
	    check_holds(s, &o.pool, &failed) < 0 || srv_pool_destroy(s, &o, &failed) < 0)
		rpc_call_fail(call, &failed);
	rpc_status_fini(&failed);
}

void
srv_pool_destroy_request(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	handle_request(call, msg, arg, false);
}

void
srv_pool_destroy_plan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	handle_request(call, msg, arg, true);
}
