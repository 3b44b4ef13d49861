/*
 * What is done to one pool without an answer worth showing, and to single ranks of it.
 */
#include <assert.h>
#include <daos_control/pool.h>
#include <daos_control/system.h>
#include <string.h>

#include "common/deadline.h"
#include "common/der.h"
#include "common/ranks.h"
#include "control/control_private.h"
#include "control/pool/pool_plan.h"
#include "control/pool/ranks_plan.h"
#include "control/request.h"
#include "embedded/pool_ext.h"
#include "loop/loop.h"
#include "mgmt/cont.pb-c.h"
#include "mgmt/pool.pb-c.h"
#include "mgmt/svc.pb-c.h"
#include "plan/plan.pb-c.h"
#include "transport/message.h"
#include "transport/unsupported.h"

/* A request whose answer is a success and nothing else. */
static int
tell(struct daosctl *c, const char *method, const char *what, const ProtobufCMessage *m,
     struct daosctl_error *e)
{
	return ctl_ms_sync(c,
			   &(struct ctl_sync_opts){.method        = method,
						   .req           = m,
						   .retry         = CTL_RETRY_POOL,
						   .what          = what,
						   .plain_contact = true},
			   e);
}

int
daosctl_pool_destroy(struct daosctl *c, const struct daosctl_pool_destroy_req *req,
		     struct daosctl_error *e)
{
	Mgmt__PoolDestroyReq m       = MGMT__POOL_DESTROY_REQ__INIT;
	struct rpc_status    status  = RPC_STATUS_INIT;
	bool                 was_repeated = false;
	int                  r;

	m.id        = ctl_readonly(req->pool);
	m.recursive = req->recursive;
	m.force     = req->force;
	r           = ctl_ms_sync(c,
				  &(struct ctl_sync_opts){.method           = "PoolDestroy",
							  .req              = &m.base,
							  .retry            = CTL_RETRY_POOL,
							  .what             = "pool destroy",
							  .plain_contact    = true,
							  .ret_status       = &status,
							  .ret_was_repeated = &was_repeated},
				  e);
	/* An earlier copy has done it, or the service's own clean-up behind it. */
	if (was_repeated && status.detail == RPC_DETAIL_POOL_NOT_FOUND && status.pool_uuid != NULL)
		r = 0;
	rpc_status_fini(&status);
	return r;
}

int
ctl_pool_destroy_plan(struct daosctl *c, const struct daosctl_pool_destroy_req *req,
		      ProtobufCMessage **ret, struct daosctl_error *e)
{
	Mgmt__PoolDestroyReq m    = MGMT__POOL_DESTROY_REQ__INIT;
	struct ctl_sync_opts opts = {.service       = &plan__plan_svc__descriptor,
				     .method        = "PoolDestroyPlan",
				     .req           = &m.base,
				     .retry         = CTL_RETRY_POOL,
				     .what          = "pool destroy",
				     .plain_contact = true,
				     .is_disruptive = true,
				     .take          = ctl_take_reply,
				     .arg           = ret};

	m.id        = ctl_readonly(req->pool);
	m.recursive = req->recursive;
	m.force     = req->force;
	return ctl_ms_sync_added(c, opts,
				 "no pool was destroyed: the server does not support a dry "
				 "run: " CTL_FIX_UNSUPPORTED,
				 e);
}

int
daosctl_pool_evict(struct daosctl *c, const char *pool, struct daosctl_error *e)
{
	Mgmt__PoolEvictReq m = MGMT__POOL_EVICT_REQ__INIT;

	m.id = ctl_readonly(pool);
	return tell(c, "PoolEvict", "pool evict", &m.base, e);
}

int
daosctl_pool_extend(struct daosctl *c, const char *pool, const char *ranks, struct daosctl_error *e)
{
	Mgmt__PoolExtendReq                      m    = MGMT__POOL_EXTEND_REQ__INIT;
	_cleanup_(rank_set_fini) struct rank_set set  = RANK_SET_INIT;
	_cleanup_(freep) uint32_t               *list = NULL;
	struct fault                             f    = FAULT_INIT;
	int                                      r    = rank_set_parse(&set, ranks, &f);

	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	r = rank_set_array(&set, &list, &m.n_ranks);
	if (r != 0)
		return ctl_error_set(e, r, "out of memory");
	m.id    = ctl_readonly(pool);
	m.ranks = list;
	return tell(c, "PoolExtend", "pool extend", &m.base, e);
}

int
daosctl_pool_upgrade(struct daosctl *c, const char *pool, struct daosctl_error *e)
{
	Mgmt__PoolUpgradeReq m = MGMT__POOL_UPGRADE_REQ__INIT;

	m.id = ctl_readonly(pool);
	return tell(c, "PoolUpgrade", "pool upgrade", &m.base, e);
}

/* Like tell(), with the status of the answer. */
static int
tell_rebuild(struct daosctl *c, const char *method, const char *what, const ProtobufCMessage *m,
	     struct daosctl_error *e)
{
	char    text[160];
	int32_t status = 0;
	int     r      = ctl_ms_sync(c,
				     &(struct ctl_sync_opts){.method        = method,
							     .req           = m,
							     .retry         = CTL_RETRY_POOL,
							     .take          = ctl_take_status,
							     .arg           = &status,
							     .what          = what,
							     .plain_contact = true},
				     e);

	if (r != 0 || status == 0)
		return r;
	r = ctl_error_set(e, -EREMOTEIO, "%s failed: %s", what,
			  der_format(status, text, sizeof(text)));
	if (e != NULL)
		e->daos_status = status;
	return r;
}

int
daosctl_pool_rebuild(struct daosctl *c, const char *pool, enum daosctl_rebuild_op op, bool force,
		     struct daosctl_error *e)
{
	Mgmt__PoolRebuildStartReq start = MGMT__POOL_REBUILD_START_REQ__INIT;
	Mgmt__PoolRebuildStopReq  stop  = MGMT__POOL_REBUILD_STOP_REQ__INIT;

	if (force && op != DAOSCTL_REBUILD_STOP)
		return ctl_error_set(e, -EINVAL, "only the stop of a rebuild can be forced");
	start.id = stop.id = ctl_readonly(pool);
	stop.force         = force;
	if (op == DAOSCTL_REBUILD_START)
		return tell_rebuild(c, "PoolRebuildStart", "pool-rebuild start", &start.base, e);
	return tell_rebuild(c, "PoolRebuildStop", "pool-rebuild stop", &stop.base, e);
}

int
daosctl_cont_set_owner(struct daosctl *c, const char *pool, const char *cont, const char *user,
		       const char *group, struct daosctl_error *e)
{
	Mgmt__ContSetOwnerReq m = MGMT__CONT_SET_OWNER_REQ__INIT;

	if (str_empty(user) && str_empty(group))
		return ctl_error_set(e, -EINVAL, "no user or group specified");
	m.pool_id     = ctl_readonly(pool);
	m.cont_id     = ctl_readonly(cont);
	m.owner_user  = ctl_readonly(user);
	m.owner_group = ctl_readonly(group);
	return ctl_ms_sync(c,
			   &(struct ctl_sync_opts){.method        = "ContSetOwner",
						   .req           = &m.base,
						   .what          = "container set-owner",
						   .plain_contact = true},
			   e);
}

/* ---- ranks ---- */

/* The three messages of a rank operation say the same in types of their own. */
union rank_req {
	ProtobufCMessage     base;
	Mgmt__PoolExcludeReq exclude;
	Mgmt__PoolDrainReq   drain;
	Mgmt__PoolReintReq   reintegrate;
};

static const char *
fill_rank_req(union rank_req *m, enum daosctl_pool_ranks_op op,
	      const struct daosctl_pool_ranks_req *req, uint32_t rank)
{
	uint32_t *targets = (uint32_t *)(uintptr_t)req->targets; /* only read */

	switch (op) {
	case DAOSCTL_POOL_EXCLUDE:
		mgmt__pool_exclude_req__init(&m->exclude);
		m->exclude.id           = ctl_readonly(req->pool);
		m->exclude.rank         = rank;
		m->exclude.n_target_idx = req->n_targets;
		m->exclude.target_idx   = targets;
		m->exclude.force        = req->force;
		return "PoolExclude";
	case DAOSCTL_POOL_DRAIN:
		mgmt__pool_drain_req__init(&m->drain);
		m->drain.id           = ctl_readonly(req->pool);
		m->drain.rank         = rank;
		m->drain.n_target_idx = req->n_targets;
		m->drain.target_idx   = targets;
		return "PoolDrain";
	case DAOSCTL_POOL_REINTEGRATE:
		break;
	}
	mgmt__pool_reint_req__init(&m->reintegrate);
	m->reintegrate.id           = ctl_readonly(req->pool);
	m->reintegrate.rank         = rank;
	m->reintegrate.n_target_idx = req->n_targets;
	m->reintegrate.target_idx   = targets;
	return "PoolReintegrate";
}

/* Of each rank in a dry run. The command itself waits for minutes for a rank that is down. */
#define PLAN_MS 10000

/* What the requests of one command share. */
struct rank_change {
	enum daosctl_pool_ranks_op           op;
	const struct daosctl_pool_ranks_req *req;
	struct uuid                          pool; /* empty until a request has resolved the label */
	bool                                 is_dry_run, is_unsupported;
	struct rank_set                      accepted; /* so far, in a dry run */
};

static void
rank_change_fini(struct rank_change *x)
{
	rank_set_fini(&x->accepted);
}

static int
add_extension(union rank_req *m, const struct rank_change *x)
{
	Embedded__PoolExtension ext     = EMBEDDED__POOL_EXTENSION__INIT;
	_cleanup_(freep) char  *planned = rank_set_wire_text(&x->accepted);

	if (planned == NULL)
		return -ENOMEM;
	ext.accept_data_loss = x->op == DAOSCTL_POOL_REINTEGRATE && x->req->force;
	ext.planned_ranks    = planned;
	return ext.accept_data_loss || !str_empty(planned) ? pool_ext_add(&m->base, &ext) : 0;
}

/* One rank, for what is left of the time of all. */
static void
do_rank(struct daosctl *c, struct rank_change *x, uint64_t end_ms, struct ctl_arena *a,
	struct daosctl_pool_result *ret, struct rpc_status *ret_status)
{
	struct daosctl_error e = {0};
	union rank_req       m;
	char                 text[160];
	int32_t              status = 0;
	int                  r;
	struct ctl_sync_opts opts = {.method     = fill_rank_req(&m, x->op, x->req, ret->rank),
				     .req        = &m.base,
				     .retry      = CTL_RETRY_POOL,
				     .take       = ctl_take_status,
				     .arg        = &status,
				     .ret_pool   = &x->pool,
				     .ret_status = ret_status,
				     .total_ms   = deadline_limit_ms(end_ms, loop_now_ms(c->loop))};

	if (!str_empty(x->pool.s))
		*ctl_message_pool_id(&m.base) = x->pool.s;
	if (add_extension(&m, x) < 0) {
		ret->errored = true;
		ret->msg     = "out of memory";
		return;
	}
	if (x->is_dry_run) {
		opts.service  = &plan__plan_svc__descriptor;
		opts.method   = x->op == DAOSCTL_POOL_EXCLUDE ? "PoolExcludePlan" : "PoolReintegratePlan";
		opts.total_ms = PLAN_MS;
		opts.is_disruptive = true;
	}
	r = ctl_ms_sync(c, &opts, &e);
	pool_ext_clear(&m.base);
	ret->errored = r != 0 || status != 0;
	ret->msg = ctl_arena_text(a, r == 0 && status != 0 ? der_format(status, text, sizeof(text))
							   : e.text);
	x->is_unsupported = x->is_dry_run && ret_status->code == RPC_UNIMPLEMENTED;
	if (x->is_dry_run && !ret->errored && rank_set_add(&x->accepted, ret->rank) < 0) {
		ret->errored = true;
		ret->msg     = "out of memory";
	}
}

/* Gives the results that are still open, and whose ranks are in the set, a failure. */
static void
refuse_ranks(struct daosctl_pool_result *v, size_t n, const struct rank_set *ranks, const char *msg)
{
	for (size_t i = 0; i < n; i++)
		if (v[i].msg == NULL && rank_set_has(ranks, v[i].rank)) {
			v[i].errored = true;
			v[i].msg     = msg;
		}
}

/* The leader refuses a rank that is no member. If the query fails, it is asked for each. */
static void
refuse_unknown_ranks(struct daosctl *c, struct ctl_arena *a, struct daosctl_pool_result *v, size_t n)
{
	_cleanup_(rank_set_fini) struct rank_set members = RANK_SET_INIT, unknown = RANK_SET_INIT;
	_cleanup_(freep) char                   *text    = NULL;
	struct daosctl_system_query_resp         system;
	struct daosctl_error                     e;
	struct fault                             f = FAULT_INIT;
	int                                      r = 0;

	if (daosctl_system_query_states(c, &(struct daosctl_system_query_req){0}, &system, &e) != 0)
		return;
	for (size_t i = 0; r == 0 && i < system.n_members; i++)
		r = rank_set_add(&members, system.members[i].rank);
	daosctl_system_query_resp_fini(&system);
	for (size_t i = 0; r == 0 && i < n; i++)
		if (!rank_set_has(&members, v[i].rank))
			r = rank_set_add(&unknown, v[i].rank);
	text = r == 0 ? rank_set_text(&unknown) : NULL;
	if (text == NULL)
		return;
	(void)fault_set(&f, FAULT_SERVER_POOL_INVALID_RANKS, "pool request contains invalid %s: %s",
			rank_set_count(&unknown) == 1 ? "rank" : "ranks", text);
	ctl_error_from_fault(&e, &f);
	refuse_ranks(v, n, &unknown, ctl_arena_text(a, e.text));
}

/* Each rank takes a request, so a mistyped range or label must not be refused rank by rank. */
static void
do_ranks(struct daosctl *c, struct rank_change *x, const struct rank_set *ranks,
	 struct ctl_arena *a, struct daosctl_pool_result *v, size_t n)
{
	bool     knows_members = false;
	uint64_t end_ms;

	(void)loop_run_once(c->loop, false); /* for the clock */
	end_ms = loop_now_ms(c->loop) + n * CTL_MS_TOTAL_MS;
	for (size_t i = 0; i < n && !x->is_unsupported; i++) {
		_cleanup_(rpc_status_fini) struct rpc_status status = RPC_STATUS_INIT;
		size_t                                       left   = n - i - 1;

		if (v[i].errored)
			continue;
		do_rank(c, x, end_ms, a, &v[i], &status);
		if (status.detail == RPC_DETAIL_POOL_NOT_FOUND)
			refuse_ranks(&v[i + 1], left, ranks, v[i].msg);
		if (rpc_status_has_fault(&status, FAULT_SERVER_POOL_INVALID_RANKS) && left > 0 &&
		    !knows_members) {
			knows_members = true;
			refuse_unknown_ranks(c, a, &v[i + 1], left);
		}
	}
}

static int
change_ranks(struct daosctl *c, struct rank_change *x, struct daosctl_pool_results *ret,
	     struct daosctl_error *e)
{
	const struct daosctl_pool_ranks_req         *req   = x->req;
	_cleanup_(ctl_arena_freep) struct ctl_arena *a     = NULL;
	_cleanup_(rank_set_fini) struct rank_set     ranks = RANK_SET_INIT;
	struct fault                                 f     = FAULT_INIT;
	struct daosctl_pool_result                  *v     = NULL;
	size_t                                       n     = 0, total;
	int                                          r = rank_set_parse(&ranks, req->ranks, &f);

	if (r != 0) {
		ctl_error_from_fault(e, &f);
		return r;
	}
	total = rank_set_count(&ranks);
	if (total == 0)
		return ctl_error_set(e, -EINVAL, "no ranks in request");
	r = ctl_arena_new(&a);
	if (r == 0)
		v = ctl_arena_alloc(a, total, sizeof(*v));
	if (v == NULL)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	rank_set_foreach(&ranks, rank)
	{
		v[n++] = (struct daosctl_pool_result){.pool = ctl_arena_text(a, req->pool),
						      .rank = (uint32_t)rank};
	}
	do_ranks(c, x, &ranks, a, v, n);
	if (x->is_unsupported)
		return ctl_error_set(e, -EOPNOTSUPP, CTL_NO_DRY_RUN CTL_FIX_UNSUPPORTED);
	if (ctl_arena_error(a) != 0)
		return ctl_error_set(e, -ENOMEM, "out of memory");
	*ret = (struct daosctl_pool_results){.v = v, .n = n, .memory = TAKE_PTR(a)};
	return 0;
}

int
daosctl_pool_ranks(struct daosctl *c, enum daosctl_pool_ranks_op op,
		   const struct daosctl_pool_ranks_req *req, struct daosctl_pool_results *ret,
		   struct daosctl_error *e)
{
	_cleanup_(rank_change_fini) struct rank_change x = {.op = op, .req = req};

	return change_ranks(c, &x, ret, e);
}

int
ctl_pool_ranks_plan(struct daosctl *c, enum daosctl_pool_ranks_op op,
		    const struct daosctl_pool_ranks_req *req, struct daosctl_pool_results *ret,
		    struct daosctl_error *e)
{
	_cleanup_(rank_change_fini) struct rank_change x = {
	    .op = op, .req = req, .is_dry_run = true};

	assert(op != DAOSCTL_POOL_DRAIN);
	return change_ranks(c, &x, ret, e);
}
