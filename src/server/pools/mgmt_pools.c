/*
 * MgmtSvc requests about all pools of the system: ListPools, SystemDrain (also reintegration),
 * SystemRebuildManage, SystemCleanup.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "common/error_cause.h"
#include "common/foreign_phrases.h"
#include "embedded/pool_ext.h"
#include "mgmt/pool.pb-c.h"
#include "mgmt/system.pb-c.h"
#include "server/pools/pool_private.h"
#include "server/request/gate.h"
#include "server/request/resolve.h"

/* Operations of SystemRebuildManage on the wire. */
#define REBUILD_START 1
#define REBUILD_STOP  2

void
srv_list_pools(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const struct srv_pools     *s     = arg;
	struct sys_pools            pools = sys_db_pools(srv_db_get(s->database));
	Mgmt__ListPoolsResp         resp  = MGMT__LIST_POOLS_RESP__INIT;
	Mgmt__ListPoolsResp__Pool **list  = srv_make_rows(pools.n, sizeof(**list));
	struct fault                f     = FAULT_INIT;

	if (list == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	for (size_t i = 0; i < pools.n; i++) {
		const struct sys_pool *p = pools.v[i];

		mgmt__list_pools_resp__pool__init(list[i]);
		list[i]->uuid       = (char *)(uintptr_t)p->uuid.s;
		list[i]->label      = p->label;
		list[i]->svc_reps   = p->replicas;
		list[i]->n_svc_reps = p->n_replicas;
		list[i]->state      = (char *)(uintptr_t)sys_pool_state_name(p->state);
	}
	resp.pools        = list;
	resp.n_pools      = pools.n;
	resp.data_version = sys_db_data_version(srv_db_get(s->database));
	rpc_call_reply(call, &resp.base);
	free(list);
}

/* ---- results of operations on many pools ---- */

struct result {
	char    *pool;
	uint32_t rank;
	int32_t  status;
	uint32_t count;
	bool     errored;
	char    *msg; /* never NULL */
};

struct all_op {
	struct srv_op     op;
	struct srv_pools *s;
	const void       *req;  /* borrowed until the first wait */
	struct srv_walk  *walk; /* until it is started */
	bool              reint, is_dry_run;
	uint32_t          op_code;
	char             *machine;
	VEC(struct result) results; /* in the order of the steps */
	ProtobufCMessage warnings;  /* only holds the extensions of the pools' answers */
};

static void
start(struct srv_pools *s, const struct srv_op_type *type, struct rpc_call *call,
      const ProtobufCMessage *req)
{
	struct all_op *x = srv_op_for_call(s->runner, type, call);

	if (x == NULL)
		return;
	x->s          = s;
	x->req        = req;
	x->is_dry_run = srv_call_is_dry_run(call);
	srv_op_start(&x->op);
}

/* Of o, only `relayed`, `only_checks`, `forecasts` and `each` count. */
static int
make_walk(struct all_op *x, struct srv_walk_opts o)
{
	o.time_ms = srv_op_time_left_ms(&x->op);
	o.done    = srv_op_on_status;
	o.arg     = x;
	x->walk   = srv_walk_new(x->s, &o);
	return x->walk != NULL ? 0 : -ENOMEM;
}

/* The walk checks what it needs. */
static int
all_run_walk(void *arg)
{
	struct all_op *x = arg;

	return srv_op_wait(srv_walk_start_take(TAKE_PTR(x->walk)));
}

static void
all_fini(void *arg)
{
	struct all_op *x = arg;

	vec_foreach (&x->results, r) {
		free(r->pool);
		free(r->msg);
	}
	vec_fini(&x->results);
	pool_ext_clear(&x->warnings);
	free(x->machine);
	x->walk = srv_walk_free(x->walk);
}

static int
add_result(struct all_op *x, const struct srv_walk_step *step, const struct result *from,
	   const char *msg)
{
	struct result r = *from;

	r.pool = strdup(step->pool);
	r.rank = step->rank;
	r.msg  = strdup(msg);
	if (r.pool != NULL && r.msg != NULL && vec_push(&x->results, r) == 0)
		return 0;
	free(r.pool);
	free(r.msg);
	return -ENOMEM;
}

/* ---- SystemDrain ---- */

static int
drain_find_pools(void *arg)
{
	struct all_op                                     *x     = arg;
	const Mgmt__SystemDrainReq                        *req   = TAKE_PTR(x->req);
	_cleanup_(srv_selection_fini) struct srv_selection sel   = {0};
	_cleanup_(freep) uint32_t                         *ranks = NULL;
	int                                                r;

	x->reint = req->reint;

	r = srv_select_named(x->op.db, x->s->names, req->ranks, req->hosts, &sel, &x->op.fault);
	if (r < 0)
		return r;
	ranks = calloc(sel.n + 1, sizeof(*ranks));
	if (ranks == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < sel.n; i++)
		ranks[i] = sel.v[i]->rank;
	r = srv_pool_admit(x->s, x->reint ? SRV_ALL_POOLS_REINTEGRATE : SRV_ALL_POOLS_DRAIN, ranks,
			   sel.n, &x->op.fault);
	if (r < 0)
		return r;
	/* The method itself is allowed then, but pools are not asked. */
	if (srv_checker_is_enabled(x->s->database) && sys_db_pools(x->op.db).n > 0)
		return srv_gate_checker_fault(&x->op.fault);
	/* What is to be drained is enabled now, what comes back is disabled. */
	r = srv_pool_find_drain_ranks(x->s, ranks, sel.n, x->reint, srv_op_time_left_ms(&x->op),
				      srv_pool_step_on_ranks, x);
	return srv_op_wait(r);
}

/* A failure is one of the results; the others go on. */
static int
drain_on_pool(const struct srv_walk_step *step, const struct rpc_status *failed,
	      const ProtobufCMessage *resp, void *arg)
{
	char          text[1200] = "";
	struct result r          = {.errored = failed != NULL};

	if (failed != NULL)
		(void)rpc_status_format(failed, text, sizeof(text));
	else if (resp != NULL && pool_ext_copy(&((struct all_op *)arg)->warnings, resp) < 0)
		return -ENOMEM;
	return add_result(arg, step, &r, text);
}

static int
add_drain(const struct all_op *x, struct srv_walk *w, const struct srv_pool_ranks *p, uint32_t rank)
{
	Mgmt__PoolDrainReq drain = MGMT__POOL_DRAIN_REQ__INIT;
	Mgmt__PoolReintReq reint = MGMT__POOL_REINT_REQ__INIT;

	if (x->reint) {
		reint.id   = TEXT(p->uuid.s);
		reint.rank = rank;
		return srv_walk_add(w, "PoolReintegrate", p->pool, rank, &reint.base);
	}
	drain.id   = TEXT(p->uuid.s);
	drain.rank = rank;
	return srv_walk_add(w, "PoolDrain", p->pool, rank, &drain.base);
}

/* A pool that gave no answer may use the ranks, so the request has not succeeded there. */
static int
add_unknown_pools(struct all_op *x, const struct srv_found_ranks *found)
{
	int r = 0;

	vec_foreach (&found->unknown, p)
		for (size_t i = 0; r == 0 && i < p->n; i++)
			r = add_result(
			    x, &(struct srv_walk_step){.pool = p->pool, .rank = p->ranks[i]},
			    &(struct result){.errored = true},
			    CAUSE_TEXT_POOL_SILENT "; see " CMD_NAME("dmg pool query"));
	return r;
}

static int
drain_find_pools_done(void *arg, const struct srv_outcome *outcome)
{
	struct all_op                *x      = arg;
	const struct rpc_status      *failed = outcome->failed;
	const struct srv_found_ranks *found  = outcome->value;
	int                           r;

	if (failed != NULL && failed->detail != RPC_DETAIL_NONE)
		return srv_op_fail(&x->op, failed);
	if (failed != NULL) {
		rpc_status_set(&x->op.status, failed->code, "query on pool failed: %s",
			       failed->message ?: "");
		return -EREMOTEIO;
	}
	if (found->list.n == 0 && found->unknown.n == 0)
		return fault_plain(&x->op.fault, -ENOENT,
				   FOREIGN_NO_POOL_RANKS ": " MARK_REASON "%s",
				   x->reint ? "no pool has excluded or drained these ranks"
					    : "no pool uses these ranks");

	r = make_walk(x, (struct srv_walk_opts){.relayed     = true,
						.only_checks = x->is_dry_run && !x->reint,
						.forecasts   = x->is_dry_run && x->reint,
						.each        = drain_on_pool});
	if (r < 0)
		return r;
	vec_foreach (&found->list, p) {
		for (size_t i = 0; i < p->n; i++) {
			r = add_drain(x, x->walk, p, p->ranks[i]);
			if (r < 0)
				return r;
		}
	}
	return add_unknown_pools(x, found);
}

static int
drain_reply(void *arg)
{
	struct all_op                         *x = arg;
	size_t                                 n = x->results.n, n_pools = 0;
	Mgmt__SystemDrainResp                  resp  = MGMT__SYSTEM_DRAIN_RESP__INIT;
	_cleanup_(freep) Mgmt__PoolRanksResp **pools = srv_make_rows(n, sizeof(**pools));
	_cleanup_(freep) Shared__RankResult  **ranks = srv_make_rows(n, sizeof(**ranks));
	int                                    r;

	if (pools == NULL || ranks == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct result *row = &x->results.v[i];

		shared__rank_result__init(ranks[i]);
		ranks[i]->rank    = row->rank;
		ranks[i]->errored = row->errored;
		ranks[i]->msg     = row->msg;
		if (n_pools == 0 || !str_eq(pools[n_pools - 1]->id, row->pool)) {
			mgmt__pool_ranks_resp__init(pools[n_pools]);
			pools[n_pools]->id      = row->pool;
			pools[n_pools]->results = &ranks[i];
			n_pools++;
		}
		pools[n_pools - 1]->n_results++;
	}
	resp.reint       = x->reint;
	resp.responses   = pools;
	resp.n_responses = n_pools;

	r = pool_ext_copy(&resp.base, &x->warnings);
	if (r == 0)
		r = srv_op_reply(&x->op, &resp.base);
	pool_ext_clear(&resp.base);
	return r;
}

static const struct srv_step drain_steps[] = {
    {"find the pools", SRV_NEEDS_LEADER, .start = drain_find_pools, .done = drain_find_pools_done},
    {"change the pools", SRV_NEEDS_NOTHING, .start = all_run_walk},
    {"reply", SRV_NEEDS_NOTHING, .start = drain_reply},
};

static const struct srv_op_type drain_type = {
    .name    = "system drain or reintegrate",
    .size    = sizeof(struct all_op),
    .steps   = drain_steps,
    .n_steps = ARRAY_SIZE(drain_steps),
    .fini    = all_fini,
};

void
srv_system_drain(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	start(arg, &drain_type, call, msg);
}

/* ---- SystemRebuildManage ---- */

static int
rebuild_on_pool(const struct srv_walk_step *step, const struct rpc_status *failed,
		const ProtobufCMessage *resp, void *arg)
{
	const struct all_op *x          = arg;
	struct result        r          = {.errored = failed != NULL};
	char                 text[1200] = "", inner[1100];

	if (failed != NULL)
		(void)snprintf(text, sizeof(text), "pool-rebuild %s failed: %s",
			       x->op_code == REBUILD_START ? "start" : "stop",
			       rpc_status_format(failed, inner, sizeof(inner)));
	return add_result(arg, step, &r, text);
}

/* What is refused without asking the pool; NULL: nothing. */
static const char *
rebuild_refusal(const Mgmt__SystemRebuildManageReq *req, char buf[64])
{
	if (req->op_code == REBUILD_START && req->force)
		return "force flag not supported with pool-rebuild opcode start";
	if (req->op_code == REBUILD_START || req->op_code == REBUILD_STOP)
		return NULL;
	(void)snprintf(buf, 64, "invalid pool-rebuild opcode %u", req->op_code);
	return buf;
}

static int
add_rebuild(struct all_op *x, struct srv_walk *w, const Mgmt__SystemRebuildManageReq *req,
	    const struct sys_pool *pool)
{
	Mgmt__PoolRebuildStartReq start = MGMT__POOL_REBUILD_START_REQ__INIT;
	Mgmt__PoolRebuildStopReq  stop  = MGMT__POOL_REBUILD_STOP_REQ__INIT;
	struct srv_walk_step      step  = {.pool = TEXT(sys_pool_name(pool))};
	char                      buf[64];
	const char               *refusal = rebuild_refusal(req, buf);

	if (refusal != NULL)
		return add_result(x, &step, &(struct result){.errored = true}, refusal);
	if (req->op_code == REBUILD_START) {
		start.id = TEXT(pool->uuid.s);
		return srv_walk_add(w, "PoolRebuildStart", step.pool, DAOS_RANK_NIL, &start.base);
	}
	stop.id    = TEXT(pool->uuid.s);
	stop.force = req->force;
	return srv_walk_add(w, "PoolRebuildStop", step.pool, DAOS_RANK_NIL, &stop.base);
}

static int
rebuild_list_pools(void *arg)
{
	struct all_op                           *x     = arg;
	const Mgmt__SystemRebuildManageReq      *req   = TAKE_PTR(x->req);
	_cleanup_(freep) const struct sys_pool **pools = NULL;
	size_t                                   n;
	int                                      r;

	x->op_code = req->op_code;

	r = make_walk(x, (struct srv_walk_opts){.relayed = true, .each = rebuild_on_pool});
	if (r < 0)
		return r;
	r = srv_ready_pools(x->s, &pools, &n);
	if (r < 0)
		return r;
	for (size_t i = 0; i < n; i++) {
		r = add_rebuild(x, x->walk, req, pools[i]);
		if (r < 0)
			return r;
	}
	return SRV_STEP_NEXT;
}

static int
rebuild_reply(void *arg)
{
	struct all_op                *x    = arg;
	Mgmt__SystemRebuildManageResp resp = MGMT__SYSTEM_REBUILD_MANAGE_RESP__INIT;
	_cleanup_(freep) Mgmt__PoolRebuildManageResult **list =
	    srv_make_rows(x->results.n, sizeof(**list));

	if (list == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < x->results.n; i++) {
		mgmt__pool_rebuild_manage_result__init(list[i]);
		list[i]->id      = x->results.v[i].pool;
		list[i]->op_code = x->op_code;
		list[i]->errored = x->results.v[i].errored;
		list[i]->msg     = x->results.v[i].msg;
	}
	resp.results   = list;
	resp.n_results = x->results.n;
	return srv_op_reply(&x->op, &resp.base);
}

static const struct srv_step rebuild_steps[] = {
    {"list the pools", SRV_NEEDS_LEADER, .start = rebuild_list_pools},
    {"change the rebuilds", SRV_NEEDS_NOTHING, .start = all_run_walk},
    {"reply", SRV_NEEDS_NOTHING, .start = rebuild_reply},
};

static const struct srv_op_type rebuild_type = {
    .name    = "system rebuild",
    .size    = sizeof(struct all_op),
    .steps   = rebuild_steps,
    .n_steps = ARRAY_SIZE(rebuild_steps),
    .fini    = all_fini,
};

void
srv_system_rebuild_manage(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	start(arg, &rebuild_type, call, msg);
}

/* ---- SystemCleanup ---- */

/* What the service answers is a result; that nobody could be asked ends it all. */
static int
cleanup_on_pool(const struct srv_walk_step *step, const struct rpc_status *failed,
		const ProtobufCMessage *resp, void *arg)
{
	struct all_op *x         = arg;
	struct result *last      = x->results.n > 0 ? &x->results.v[x->results.n - 1] : NULL;
	struct result  r         = {0};
	char           text[768] = "";

	if (failed != NULL && failed->detail != RPC_DETAIL_DAOS_STATUS)
		return -EIO;
	if (failed != NULL) {
		r.status = failed->daos_status;
		(void)snprintf(text, sizeof(text),
			       "Unable to clean up handles for machine %.256s on pool %s: %s",
			       x->machine, step->pool, failed->message ?: "no reason was given");
	} else {
		r.count = (uint32_t)((const Mgmt__PoolEvictResp *)resp)->count;
	}
	/* A pool has one result for all spellings of the name. */
	if (last != NULL && str_eq(last->pool, step->pool)) {
		last->count += r.count;
		if (r.status == 0 || last->status != 0)
			return 0;
		r.count = last->count;
		free(last->pool);
		free(last->msg);
		x->results.n--;
	}
	return add_result(arg, step, &r, text);
}

/*
 * Engines compare names exactly, and agents record a host's name without its domain. So this tries
 * the name as given, without a domain, and that in lower case.
 */
static int
add_evictions(struct srv_walk *w, Mgmt__PoolEvictReq req)
{
	_cleanup_(freep) char *name    = strndup(req.machine, strcspn(req.machine, "."));
	bool                   changed = false;
	int                    r =
            name != NULL ? srv_walk_add(w, "PoolEvict", req.id, DAOS_RANK_NIL, &req.base) : -ENOMEM;

	/* An empty name would evict every handle, and an address has no domain. */
	if (r < 0 || name[0] == '\0' || req.machine[strspn(req.machine, "0123456789.")] == '\0')
		return r;
	changed     = !str_eq(name, req.machine);
	req.machine = name;
	if (changed)
		r = srv_walk_add(w, "PoolEvict", req.id, DAOS_RANK_NIL, &req.base);
	changed = false;
	for (char *c = name; *c != '\0'; c++) {
		changed = changed || isupper((unsigned char)*c);
		*c      = (char)tolower((unsigned char)*c);
	}
	return r == 0 && changed ? srv_walk_add(w, "PoolEvict", req.id, DAOS_RANK_NIL, &req.base)
				 : r;
}

static int
add_cleanups(const struct all_op *x, struct srv_walk *w, char *sys)
{
	Mgmt__PoolEvictReq req = MGMT__POOL_EVICT_REQ__INIT;
	struct sys_pools   all = sys_db_pools(srv_db_get(x->s->database));
	int                r   = 0;

	req.sys     = sys;
	req.machine = x->machine;
	for (size_t i = 0; r == 0 && i < all.n; i++) {
		req.id = (char *)(uintptr_t)all.v[i]->uuid.s;
		if (all.v[i]->state == SYS_POOL_READY)
			r = add_evictions(w, req);
	}
	return r;
}

static int
cleanup_list_pools(void *arg)
{
	struct all_op                *x   = arg;
	const Mgmt__SystemCleanupReq *req = TAKE_PTR(x->req);
	int                           r;

	if (str_empty(req->machine))
		return fault_plain(&x->op.fault, -EINVAL, "SystemCleanup requires a machine name.");
	x->machine = strdup(req->machine);
	if (x->machine == NULL)
		return -ENOMEM;
	r = make_walk(x, (struct srv_walk_opts){.each = cleanup_on_pool});
	if (r < 0)
		return r;
	return add_cleanups(x, x->walk, req->sys);
}

static int
cleanup_reply(void *arg)
{
	struct all_op          *x    = arg;
	Mgmt__SystemCleanupResp resp = MGMT__SYSTEM_CLEANUP_RESP__INIT;
	_cleanup_(freep) Mgmt__SystemCleanupResp__CleanupResult **list =
	    srv_make_rows(x->results.n, sizeof(**list));

	if (list == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < x->results.n; i++) {
		mgmt__system_cleanup_resp__cleanup_result__init(list[i]);
		list[i]->status  = x->results.v[i].status;
		list[i]->msg     = x->results.v[i].msg;
		list[i]->pool_id = x->results.v[i].pool;
		list[i]->count   = x->results.v[i].count;
	}
	resp.results   = list;
	resp.n_results = x->results.n;
	return srv_op_reply(&x->op, &resp.base);
}

static const struct srv_step cleanup_steps[] = {
    {"list the pools", SRV_NEEDS_LEADER, .start = cleanup_list_pools},
    {"evict the handles", SRV_NEEDS_NOTHING, .start = all_run_walk},
    {"reply", SRV_NEEDS_NOTHING, .start = cleanup_reply},
};

static const struct srv_op_type cleanup_type = {
    .name    = "system cleanup",
    .size    = sizeof(struct all_op),
    .steps   = cleanup_steps,
    .n_steps = ARRAY_SIZE(cleanup_steps),
    .fini    = all_fini,
};

void
srv_system_cleanup(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	start(arg, &cleanup_type, call, msg);
}
