/*
 * Requests about all pools of the system. The leader asks one pool after the other, and the pools
 * for which its time did not suffice get requests of their own.
 */
#include <daos_control/pool.h>
#include <stdio.h>
#include <string.h>

#include "common/foreign_phrases.h"
#include "config/config.h"
#include "control/all_pools.h"
#include "control/pool/ranks_plan.h"
#include "control/pool/rebuild_wait.h"
#include "control/request.h"
#include "mgmt/pool.pb-c.h"
#include "mgmt/svc.pb-c.h"
#include "mgmt/system.pb-c.h"
#include "plan/plan.pb-c.h"
#include "transport/unsupported.h"

/* ---- results ---- */

/* n results in the arena, which the response takes over. */
static int
finish_results(struct ctl_arena **a, struct daosctl_pool_result *v, size_t n,
	       struct daosctl_pool_results *ret)
{
	int r = ctl_arena_error(*a);

	if (r != 0)
		return r;
	*ret = (struct daosctl_pool_results){.v = v, .n = n, .memory = TAKE_PTR(*a)};
	return 0;
}

void
daosctl_pool_results_fini(struct daosctl_pool_results *r)
{
	(void)ctl_arena_free(r->memory);
	*r = (struct daosctl_pool_results){0};
}

/* Sends one pool the request of that row. */
typedef int (*ask_pool_fn)(struct daosctl *c, const struct daosctl_pool_result *row, bool option,
			   struct daosctl_error *e);

/* Goes on until a pool uses up the time of a whole request without a success. */
static void
ask_remaining_pools(struct daosctl *c, struct daosctl_pool_results *results, ask_pool_fn ask,
		    bool option)
{
	struct daosctl_pool_result *v = (struct daosctl_pool_result *)(uintptr_t)results->v;

	for (size_t i = 0; c->timeout_ms == 0 && i < results->n; i++) {
		uint64_t             begin_ms = loop_now_ms(c->loop);
		struct daosctl_error e;

		if (!v[i].errored || !ctl_had_no_turn(v[i].msg))
			continue;
		v[i].errored = ask(c, &v[i], option, &e) != 0;
		v[i].msg     = v[i].errored ? ctl_arena_text(results->memory, e.text) : "";
		if (v[i].errored && loop_now_ms(c->loop) - begin_ms >= CTL_MS_TOTAL_MS / 2)
			return;
	}
}

/* ---- drain and reintegrate ---- */

static int
move_rank(struct daosctl *c, const struct daosctl_pool_result *row, bool reintegrate,
	  struct daosctl_error *e)
{
	_cleanup_(daosctl_pool_results_fini) struct daosctl_pool_results own = {0};
	char                                                             rank[16];
	int                                                              r;

	(void)snprintf(rank, sizeof(rank), "%u", row->rank);
	r = daosctl_pool_ranks(c, reintegrate ? DAOSCTL_POOL_REINTEGRATE : DAOSCTL_POOL_DRAIN,
			       &(struct daosctl_pool_ranks_req){row->pool, rank}, &own, e);
	if (r != 0 || !own.v[0].errored)
		return r;
	return ctl_error_set(e, -EREMOTEIO, "%s", own.v[0].msg);
}

static int
take_drain(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__SystemDrainResp                 *m = (const Mgmt__SystemDrainResp *)message;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	struct daosctl_pool_result                  *v;
	size_t                                       total = 0, n = 0;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	for (size_t i = 0; i < m->n_responses; i++)
		total += m->responses[i]->n_results;
	v = ctl_arena_alloc(a, total, sizeof(*v));
	for (size_t i = 0; v != NULL && i < m->n_responses; i++) {
		const Mgmt__PoolRanksResp *pool = m->responses[i];

		for (size_t k = 0; k < pool->n_results; k++)
			v[n++] = (struct daosctl_pool_result){
			    .pool    = ctl_arena_text(a, pool->id),
			    .rank    = pool->results[k]->rank,
			    .errored = pool->results[k]->errored,
			    .msg     = ctl_arena_text(a, pool->results[k]->msg)};
	}
	return finish_results(&a, v, n, arg);
}

int
ctl_system_drain(struct daosctl *c, const struct daosctl_system_drain_req *req,
		 struct daosctl_pool_results *ret, bool *ret_was_repeated, struct daosctl_error *e)
{
	_cleanup_(ctl_wire_filter_fini) struct ctl_wire_filter filter = {0};
	Mgmt__SystemDrainReq                                   m = MGMT__SYSTEM_DRAIN_REQ__INIT;
	_cleanup_(rpc_status_fini) struct rpc_status           status       = RPC_STATUS_INIT;
	struct daosctl_pool_results                            resp         = {0};
	bool                                                   was_repeated = false;
	int                                                    r;

	r = ctl_wire_filter_make(&req->filter, &filter, e);
	if (r != 0)
		return r;
	if (str_empty(filter.ranks) && str_empty(filter.hosts))
		return ctl_error_set(e, -EINVAL, "no ranks or hosts specified");
	/* Bare: the server of DAOS 2.8 compares it with its own name when it goes on to the pools. */
	m.sys   = ctl_readonly(ctl_client_system(c->client));
	m.ranks = filter.ranks;
	m.hosts = filter.hosts;
	m.reint = req->reintegrate;
	r       = ctl_ms_sync_all_pools(c,
					(struct ctl_sync_opts){.method           = "SystemDrain",
							       .req              = &m.base,
							       .take             = take_drain,
							       .arg              = &resp,
							       .ret_status       = &status,
							       .ret_was_repeated = &was_repeated},
					&m.hosts, e);
	if (was_repeated && strstr(status.message ?: "", FOREIGN_NO_POOL_RANKS) != NULL)
		r = 0; /* an earlier copy has left nothing to do */
	if (r != 0)
		return r;
	ask_remaining_pools(c, &resp, move_rank, req->reintegrate);
	*ret              = resp;
	*ret_was_repeated = was_repeated;
	return 0;
}

int
ctl_system_reintegrate_plan(struct daosctl *c, struct daosctl_rank_filter filter,
			    struct daosctl_pool_results *ret, struct daosctl_error *e)
{
	_cleanup_(ctl_wire_filter_fini) struct ctl_wire_filter wire = {0};
	_cleanup_(rpc_status_fini) struct rpc_status           status = RPC_STATUS_INIT;
	Mgmt__SystemDrainReq                                   m = MGMT__SYSTEM_DRAIN_REQ__INIT;
	int r = ctl_wire_filter_make(&filter, &wire, e);

	if (r != 0)
		return r;
	m.ranks = wire.ranks;
	m.hosts = wire.hosts;
	m.reint = true;
	r       = ctl_ms_sync_all_pools(c,
					(struct ctl_sync_opts){.service    = &plan__plan_svc__descriptor,
							       .method     = "SystemDrainPlan",
							       .is_disruptive = true,
							       .req        = &m.base,
							       .take       = take_drain,
							       .arg        = ret,
							       .ret_status = &status},
					&m.hosts, e);
	if (status.code == RPC_UNIMPLEMENTED)
		return ctl_error_set(e, -EOPNOTSUPP, CTL_NO_DRY_RUN CTL_FIX_UNSUPPORTED);
	return r;
}

int
daosctl_system_drain(struct daosctl *c, const struct daosctl_system_drain_req *req,
		     struct daosctl_pool_results *ret, struct daosctl_error *e)
{
	bool was_repeated;

	return ctl_system_drain(c, req, ret, &was_repeated, e);
}

/* ---- rebuild ---- */

static int
take_rebuild(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__SystemRebuildManageResp *m = (const Mgmt__SystemRebuildManageResp *)message;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	struct daosctl_pool_result                  *v;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	v = ctl_arena_alloc(a, m->n_results, sizeof(*v));
	for (size_t i = 0; v != NULL && i < m->n_results; i++)
		v[i] = (struct daosctl_pool_result){.pool    = ctl_arena_text(a, m->results[i]->id),
						    .op      = m->results[i]->op_code,
						    .errored = m->results[i]->errored,
						    .msg = ctl_arena_text(a, m->results[i]->msg)};
	return finish_results(&a, v, m->n_results, arg);
}

static int
change_rebuild(struct daosctl *c, const struct daosctl_pool_result *row, bool force,
	       struct daosctl_error *e)
{
	return daosctl_pool_rebuild(c, row->pool, (enum daosctl_rebuild_op)row->op, force, e);
}

int
daosctl_system_rebuild(struct daosctl *c, enum daosctl_rebuild_op op, bool force,
		       struct daosctl_pool_results *ret, struct daosctl_error *e)
{
	Mgmt__SystemRebuildManageReq m = MGMT__SYSTEM_REBUILD_MANAGE_REQ__INIT;
	struct daosctl_pool_results  resp;
	int                          r;

	if (force && op != DAOSCTL_REBUILD_STOP)
		return ctl_error_set(e, -EINVAL, "only the stop of a rebuild can be forced");
	m.op_code = op;
	m.force   = force;
	r         = ctl_ms_sync(c,
				&(struct ctl_sync_opts){.method = "SystemRebuildManage",
							.req    = &m.base,
							.take   = take_rebuild,
							.arg    = &resp},
				e);
	if (r != 0)
		return r;
	ask_remaining_pools(c, &resp, change_rebuild, force);
	*ret = resp;
	return 0;
}

/* ---- cleanup ---- */

static int
take_cleanup(const ProtobufCMessage *message, void *arg)
{
	const Mgmt__SystemCleanupResp               *m = (const Mgmt__SystemCleanupResp *)message;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a = NULL;
	struct daosctl_pool_result                  *v;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	v = ctl_arena_alloc(a, m->n_results, sizeof(*v));
	for (size_t i = 0; v != NULL && i < m->n_results; i++)
		v[i] =
		    (struct daosctl_pool_result){.pool = ctl_arena_text(a, m->results[i]->pool_id),
						 .status  = m->results[i]->status,
						 .count   = m->results[i]->count,
						 .errored = m->results[i]->status != 0,
						 .msg     = ctl_arena_text(a, m->results[i]->msg)};
	return finish_results(&a, v, m->n_results, arg);
}

int
daosctl_system_cleanup(struct daosctl *c, const char *machine, struct daosctl_pool_results *ret,
		       struct daosctl_error *e)
{
	Mgmt__SystemCleanupReq      m = MGMT__SYSTEM_CLEANUP_REQ__INIT;
	struct daosctl_pool_results resp;
	int                         r;

	if (str_empty(machine))
		return ctl_error_set(e, -EINVAL, "a cleanup needs the name of a machine");
	m.machine = (char *)(uintptr_t)machine;
	r         = ctl_ms_sync_all_pools(
            c,
            (struct ctl_sync_opts){
			.method = "SystemCleanup", .req = &m.base, .take = take_cleanup, .arg = &resp},
            NULL, e);
	if (r == 0)
		*ret = resp;
	return r;
}

/* ---- self-healing ---- */

int
daosctl_system_self_heal(struct daosctl *c, struct daosctl_error *e)
{
	Mgmt__SystemSelfHealEvalReq m      = MGMT__SYSTEM_SELF_HEAL_EVAL_REQ__INIT;
	int32_t                     status = 0;
	int                         r;

	r = ctl_ms_sync_all_pools(c,
				  (struct ctl_sync_opts){.method = "SystemSelfHealEval",
							 .req    = &m.base,
							 .retry  = CTL_RETRY_CONNECTION,
							 .what   = "system self-heal eval",
							 .take   = ctl_take_status,
							 .arg    = &status},
				  NULL, e);
	if (r == 0 && status != 0) {
		struct rpc_status s = RPC_STATUS_INIT;

		rpc_status_from_daos(&s, status);
		ctl_error_from_status(e, &s);
		rpc_status_fini(&s);
		r = -EREMOTEIO;
	}
	return r;
}
