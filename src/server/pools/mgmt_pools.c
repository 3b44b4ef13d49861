/*
 * MgmtSvc requests about all pools of the system: ListPools, SystemDrain (also reintegration),
 * SystemRebuildManage, SystemCleanup.
 */
#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/der.h"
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
	struct srv_pools *s;
	struct rpc_call  *call;
	bool              reint;
	uint32_t          op_code;
	char             *machine;
	VEC(struct result) results; /* in the order of the steps */
	ProtobufCMessage warnings;  /* only holds the extensions of the pools' answers */
	void (*reply)(struct all_op *op);
};

static struct all_op *
op_new(struct srv_pools *s, struct rpc_call *call, void (*reply)(struct all_op *op))
{
	struct all_op *op = calloc(1, sizeof(*op));

	if (op != NULL)
		*op = (struct all_op){.s = s, .call = call, .reply = reply};
	return op;
}

static void
op_free(struct all_op *op)
{
	vec_foreach (&op->results, r) {
		free(r->pool);
		free(r->msg);
	}
	vec_fini(&op->results);
	pool_ext_clear(&op->warnings);
	free(op->machine);
	free(op);
}

static void
op_fail(struct all_op *op, int err, struct fault *f)
{
	srv_call_fail(op->call, err, f);
	op_free(op);
}

static void
walked(const struct rpc_status *failed, void *arg)
{
	struct all_op *op = arg;

	if (failed != NULL)
		rpc_call_fail(op->call, failed);
	else
		op->reply(op);
	op_free(op);
}

static int
add_result(struct all_op *op, const struct srv_walk_step *step, const struct result *from,
	   const char *msg)
{
	struct result r = *from;

	r.pool = strdup(step->pool);
	r.rank = step->rank;
	r.msg  = strdup(msg);
	if (r.pool != NULL && r.msg != NULL && vec_push(&op->results, r) == 0)
		return 0;
	free(r.pool);
	free(r.msg);
	return -ENOMEM;
}

/* A failure is one of the results; the others go on. */
static int
collect(const struct srv_walk_step *step, const struct rpc_status *failed,
	const ProtobufCMessage *resp, void *arg)
{
	char          text[1200] = "";
	struct result r          = {.errored = failed != NULL};

	if (failed != NULL)
		(void)rpc_status_format(failed, text, sizeof(text));
	else if (pool_ext_copy(&((struct all_op *)arg)->warnings, resp) < 0)
		return -ENOMEM;
	return add_result(arg, step, &r, text);
}

/* ---- SystemDrain ---- */

static void
reply_drained(struct all_op *op)
{
	size_t                n = op->results.n, n_pools = 0;
	Mgmt__SystemDrainResp resp  = MGMT__SYSTEM_DRAIN_RESP__INIT;
	Mgmt__PoolRanksResp **pools = srv_make_rows(n, sizeof(**pools));
	Shared__RankResult  **ranks = srv_make_rows(n, sizeof(**ranks));
	struct fault          f     = FAULT_INIT;

	for (size_t i = 0; pools != NULL && ranks != NULL && i < n; i++) {
		const struct result *r = &op->results.v[i];

		shared__rank_result__init(ranks[i]);
		ranks[i]->rank    = r->rank;
		ranks[i]->errored = r->errored;
		ranks[i]->msg     = r->msg;
		if (n_pools == 0 || !str_eq(pools[n_pools - 1]->id, r->pool)) {
			mgmt__pool_ranks_resp__init(pools[n_pools]);
			pools[n_pools]->id      = r->pool;
			pools[n_pools]->results = &ranks[i];
			n_pools++;
		}
		pools[n_pools - 1]->n_results++;
	}
	resp.reint       = op->reint;
	resp.responses   = pools;
	resp.n_responses = n_pools;
	if (pools != NULL && ranks != NULL && pool_ext_copy(&resp.base, &op->warnings) == 0)
		rpc_call_reply(op->call, &resp.base);
	else
		srv_call_fail(op->call, -ENOMEM, &f);
	pool_ext_clear(&resp.base);
	free(pools);
	free(ranks);
}

static int
add_drain(const struct all_op *op, struct srv_walk *w, const char *pool, uint32_t rank)
{
	Mgmt__PoolDrainReq drain = MGMT__POOL_DRAIN_REQ__INIT;
	Mgmt__PoolReintReq reint = MGMT__POOL_REINT_REQ__INIT;

	if (op->reint) {
		reint.id   = (char *)(uintptr_t)pool;
		reint.rank = rank;
		return srv_walk_add(w, "PoolReintegrate", pool, rank, &reint.base);
	}
	drain.id   = (char *)(uintptr_t)pool;
	drain.rank = rank;
	return srv_walk_add(w, "PoolDrain", pool, rank, &drain.base);
}

/* The step that failed, before a plain text; errors with details stay as they are. */
static void
search_failed(struct all_op *op, const struct rpc_status *failed)
{
	struct rpc_status told = RPC_STATUS_INIT;

	if (failed->detail == RPC_DETAIL_NONE)
		rpc_status_set(&told, failed->code, "query on pool failed: %s",
			       failed->message ? failed->message : "");
	walked(told.message != NULL ? &told : failed, op);
	rpc_status_fini(&told);
}

/* A pool that gave no answer may use the ranks, so the request has not succeeded there. */
static int
add_unknown_pools(struct all_op *op, const struct srv_found_ranks *found)
{
	int r = 0;

	vec_foreach (&found->unknown, p)
		for (size_t i = 0; r == 0 && i < p->n; i++)
			r = add_result(
			    op, &(struct srv_walk_step){.pool = p->pool, .rank = p->ranks[i]},
			    &(struct result){.errored = true},
			    "the pool cannot be queried, so it was not changed; see " CMD_NAME(
				"dmg pool query"));
	return r;
}

static void
drain_found(const struct rpc_status *failed, const struct srv_found_ranks *found, void *arg)
{
	struct all_op       *op = arg;
	struct fault         f  = FAULT_INIT;
	struct srv_walk_opts o  = {.relayed = true,
				   .time_ms = srv_call_time_ms(op->call),
				   .each    = collect,
				   .done    = walked,
				   .arg     = op};
	struct srv_walk     *w;
	int                  r = 0;

	if (failed != NULL) {
		search_failed(op, failed);
		return;
	}
	if (found->list.n == 0 && found->unknown.n == 0) {
		op_fail(op,
			fault_plain(&f, -ENOENT, FOREIGN_NO_POOL_RANKS ": " MARK_REASON "%s",
				    op->reint ? "no pool has excluded or drained these ranks"
					      : "no pool uses these ranks"),
			&f);
		return;
	}
	w = srv_walk_new(op->s, &o);
	r = w == NULL ? -ENOMEM : add_unknown_pools(op, found);
	for (size_t i = 0; r == 0 && i < found->list.n; i++) {
		const struct srv_pool_ranks *p = &found->list.v[i];

		for (size_t k = 0; r == 0 && k < p->n; k++)
			r = add_drain(op, w, p->pool, p->ranks[k]);
	}
	if (r == 0)
		r = srv_walk_start_take(w);
	else
		(void)srv_walk_free(w); /* always NULL */
	if (r < 0)
		op_fail(op, r, &f);
}

void
srv_system_drain(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemDrainReq *req   = (const Mgmt__SystemDrainReq *)msg;
	struct srv_pools           *s     = arg;
	struct srv_selection        sel   = {0};
	_cleanup_(freep) uint32_t  *ranks = NULL;
	struct all_op              *op    = op_new(s, call, reply_drained);
	struct fault                f     = FAULT_INIT;
	int                         r;

	if (op == NULL) {
		srv_call_fail(call, -ENOMEM, &f);
		return;
	}
	op->reint = req->reint;
	r = srv_select_named(srv_db_get(s->database), s->names, req->ranks, req->hosts, &sel, &f);
	if (r == 0) {
		ranks = calloc(sel.n + 1, sizeof(*ranks));
		r     = ranks == NULL ? -ENOMEM : 0;
	}
	for (size_t i = 0; r == 0 && i < sel.n; i++)
		ranks[i] = sel.v[i]->rank;
	if (r == 0)
		r = srv_pool_admit(s, req->reint ? SRV_ALL_POOLS_REINTEGRATE : SRV_ALL_POOLS_DRAIN,
				   ranks, sel.n, &f);
	/* The method itself is allowed then, but pools are not asked. */
	if (r == 0 && srv_checker_is_enabled(s->database) &&
	    sys_db_pools(srv_db_get(s->database)).n > 0)
		r = srv_gate_checker_fault(&f);
	/* What is to be drained is enabled now, what comes back is disabled. */
	if (r == 0)
		r = srv_pool_find_drain_ranks(s, ranks, sel.n, req->reint, srv_call_time_ms(call),
					      drain_found, op);
	srv_selection_fini(&sel);
	if (r < 0)
		op_fail(op, r, &f);
}

/* ---- SystemRebuildManage ---- */

static void
reply_rebuild(struct all_op *op)
{
	Mgmt__SystemRebuildManageResp   resp = MGMT__SYSTEM_REBUILD_MANAGE_RESP__INIT;
	Mgmt__PoolRebuildManageResult **list = srv_make_rows(op->results.n, sizeof(**list));
	struct fault                    f    = FAULT_INIT;

	if (list == NULL) {
		srv_call_fail(op->call, -ENOMEM, &f);
		return;
	}
	for (size_t i = 0; i < op->results.n; i++) {
		mgmt__pool_rebuild_manage_result__init(list[i]);
		list[i]->id      = op->results.v[i].pool;
		list[i]->op_code = op->op_code;
		list[i]->errored = op->results.v[i].errored;
		list[i]->msg     = op->results.v[i].msg;
	}
	resp.results   = list;
	resp.n_results = op->results.n;
	rpc_call_reply(op->call, &resp.base);
	free(list);
}

static int
rebuild_told(const struct srv_walk_step *step, const struct rpc_status *failed,
	     const ProtobufCMessage *resp, void *arg)
{
	const struct all_op *op         = arg;
	struct result        r          = {.errored = failed != NULL};
	char                 text[1200] = "", inner[1100];

	if (failed != NULL)
		(void)snprintf(text, sizeof(text), "pool-rebuild %s failed: %s",
			       op->op_code == REBUILD_START ? "start" : "stop",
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
add_rebuild(struct all_op *op, struct srv_walk *w, const Mgmt__SystemRebuildManageReq *req,
	    const char *pool)
{
	Mgmt__PoolRebuildStartReq start = MGMT__POOL_REBUILD_START_REQ__INIT;
	Mgmt__PoolRebuildStopReq  stop  = MGMT__POOL_REBUILD_STOP_REQ__INIT;
	struct srv_walk_step      step  = {.pool = (char *)(uintptr_t)pool};
	char                      buf[64];
	const char               *refusal = rebuild_refusal(req, buf);

	if (refusal != NULL)
		return add_result(op, &step, &(struct result){.errored = true}, refusal);
	if (req->op_code == REBUILD_START) {
		start.id = (char *)(uintptr_t)pool;
		return srv_walk_add(w, "PoolRebuildStart", pool, DAOS_RANK_NIL, &start.base);
	}
	stop.id    = (char *)(uintptr_t)pool;
	stop.force = req->force;
	return srv_walk_add(w, "PoolRebuildStop", pool, DAOS_RANK_NIL, &stop.base);
}

void
srv_system_rebuild_manage(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemRebuildManageReq *req   = (const Mgmt__SystemRebuildManageReq *)msg;
	struct srv_pools                   *s     = arg;
	struct all_op                      *op    = op_new(s, call, reply_rebuild);
	struct srv_walk_opts                o     = {.relayed = true,
						     .time_ms = srv_call_time_ms(call),
						     .each    = rebuild_told,
						     .done    = walked,
						     .arg     = op};
	struct srv_walk                    *w     = srv_walk_new(s, &o);
	const char                        **names = NULL;
	struct fault                        f     = FAULT_INIT;
	size_t                              n     = 0;
	int r = op == NULL || w == NULL ? -ENOMEM : srv_pool_names(s, &names, &n);

	if (op != NULL)
		op->op_code = req->op_code;
	for (size_t i = 0; r == 0 && i < n; i++)
		r = add_rebuild(op, w, req, names[i]);
	free(names);
	if (r == 0)
		r = srv_walk_start_take(w);
	else
		(void)srv_walk_free(w); /* always NULL */
	if (r < 0 && op != NULL)
		op_fail(op, r, &f);
	else if (r < 0)
		srv_call_fail(call, r, &f);
}

/* ---- SystemCleanup ---- */

static void
reply_cleaned(struct all_op *op)
{
	Mgmt__SystemCleanupResp                  resp = MGMT__SYSTEM_CLEANUP_RESP__INIT;
	Mgmt__SystemCleanupResp__CleanupResult **list =
	    srv_make_rows(op->results.n, sizeof(**list));
	struct fault f = FAULT_INIT;

	if (list == NULL) {
		srv_call_fail(op->call, -ENOMEM, &f);
		return;
	}
	for (size_t i = 0; i < op->results.n; i++) {
		mgmt__system_cleanup_resp__cleanup_result__init(list[i]);
		list[i]->status  = op->results.v[i].status;
		list[i]->msg     = op->results.v[i].msg;
		list[i]->pool_id = op->results.v[i].pool;
		list[i]->count   = op->results.v[i].count;
	}
	resp.results   = list;
	resp.n_results = op->results.n;
	rpc_call_reply(op->call, &resp.base);
	free(list);
}

/* What the service answers is a result; that nobody could be asked ends it all. */
static int
cleaned(const struct srv_walk_step *step, const struct rpc_status *failed,
	const ProtobufCMessage *resp, void *arg)
{
	struct all_op *op        = arg;
	struct result *last      = op->results.n > 0 ? &op->results.v[op->results.n - 1] : NULL;
	struct result  r         = {0};
	char           text[768] = "";

	if (failed != NULL && failed->detail != RPC_DETAIL_DAOS_STATUS)
		return -EIO;
	if (failed != NULL) {
		r.status = failed->daos_status;
		(void)snprintf(text, sizeof(text),
			       "Unable to clean up handles for machine %.256s on pool %s: %s",
			       op->machine, step->pool, failed->message ?: "no reason was given");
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
		op->results.n--;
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
add_cleanups(const struct all_op *op, struct srv_walk *w, char *sys)
{
	Mgmt__PoolEvictReq req = MGMT__POOL_EVICT_REQ__INIT;
	struct sys_pools   all = sys_db_pools(srv_db_get(op->s->database));
	int                r   = 0;

	req.sys     = sys;
	req.machine = op->machine;
	for (size_t i = 0; r == 0 && i < all.n; i++) {
		req.id = (char *)(uintptr_t)all.v[i]->uuid.s;
		if (all.v[i]->state == SYS_POOL_READY)
			r = add_evictions(w, req);
	}
	return r;
}

void
srv_system_cleanup(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	const Mgmt__SystemCleanupReq *req = (const Mgmt__SystemCleanupReq *)msg;
	struct srv_pools             *s   = arg;
	struct all_op                *op  = op_new(s, call, reply_cleaned);
	struct srv_walk_opts          o   = {
		       .time_ms = srv_call_time_ms(call), .each = cleaned, .done = walked, .arg = op};
	struct srv_walk *w = srv_walk_new(s, &o);
	struct fault     f = FAULT_INIT;
	int              r = op == NULL || w == NULL ? -ENOMEM : 0;

	if (r == 0 && str_empty(req->machine))
		r = fault_plain(&f, -EINVAL, "SystemCleanup requires a machine name.");
	if (r == 0) {
		op->machine = strdup(req->machine);
		r           = op->machine == NULL ? -ENOMEM : add_cleanups(op, w, req->sys);
	}
	if (r == 0)
		r = srv_walk_start_take(w);
	else
		(void)srv_walk_free(w); /* always NULL */
	if (r < 0 && op != NULL)
		op_fail(op, r, &f);
	else if (r < 0)
		srv_call_fail(call, r, &f);
}
