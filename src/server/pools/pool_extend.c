/*
 * PoolExtend. The ranks of a failed extension stay in the pool's map. Upstream's engine adds them
 * again, but refuses a request that also has ranks outside of the map. Those get a second request.
 * See DEFECT_REPEATED_EXTENSION.
 */
#include "common/der.h"
#include "harness/embedded.h"
#include "health/health.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"

#define QUERY_RANKS 0x0cU /* bits of query_mask: the enabled and the disabled ranks */
#define QUERY_MS    10000ULL

/*
 * The engine's map never drops a domain, and refuses a new rank in one that is out or new
 * (DEFECT_UNUSED_DOMAIN).
 */
#define UNUSED_DOMAIN                                                                              \
	"the pool may still have a rank's fault domain from a removed host or a failed "           \
	"extension; name that extension's other ranks too, or give the host a new fault_path "     \
	"and restart its server"

struct extension {
	struct srv_op        op;
	struct srv_pools    *s;
	struct srv_pool_opts o;
	Mgmt__PoolExtendReq *req;
	ProtobufCMessage    *resp;
	bool                 may_need_split;
	/* The ranks that the map has, and the others. Both are empty for a single request. */
	struct rank_set mapped, unmapped;
};

static bool
may_need_split(const void *arg)
{
	return ((const struct extension *)arg)->may_need_split;
}

/* Without an answer the request goes on as it is, and reports its own errors. */
static int
extend_query(void *arg)
{
	struct extension  *x     = arg;
	Mgmt__PoolQueryReq query = MGMT__POOL_QUERY_REQ__INIT;
	int                r;

	query.sys        = x->req->sys;
	query.id         = x->req->id;
	query.query_mask = QUERY_RANKS;
	r                = srv_pool_step_call(x->s, &x->op, "PoolQuery", &query.base,
					      MIN(srv_op_time_left_ms(&x->op) / 2 + 1, QUERY_MS));
	if (r >= 0)
		return r;
	rpc_status_fini(&x->op.status);
	return SRV_STEP_NEXT;
}

static int
split_ranks(struct extension *x, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT, whole = RANK_SET_INIT;
	int r = rank_set_add_array(&x->unmapped, x->req->ranks, x->req->n_ranks)
		    ?: health_pool_ranks(status, &all)
		    ?: health_whole_ranks(status, &whole)
		    ?: rank_set_intersect(&x->unmapped, &all, &x->mapped)
		    ?: health_ranks_remove(&x->unmapped, &all);

	if (r < 0 || rank_set_empty(&x->unmapped) || health_ranks_within(&x->mapped, &whole)) {
		rank_set_fini(&x->mapped);
		rank_set_fini(&x->unmapped);
	}
	return r;
}

static int
extend_query_done(void *arg, const struct srv_outcome *outcome)
{
	Health__PoolStatus status;

	if (outcome->failed != NULL)
		return SRV_STEP_NEXT;
	status = health_status_of_query(outcome->value);
	return split_ranks(arg, &status) == -ENOMEM ? -ENOMEM : SRV_STEP_NEXT;
}

/* An empty set leaves the ranks of the request as they are. */
static int
send_ranks(struct extension *x, const struct rank_set *ranks)
{
	_cleanup_(freep) uint32_t *list = NULL;
	Mgmt__PoolExtendReq        req  = *x->req;
	struct srv_pool_opts       o    = x->o;

	if (!rank_set_empty(ranks)) {
		if (rank_set_array(ranks, &list, &req.n_ranks) < 0)
			return -ENOMEM;
		req.ranks = list;
	}
	o.req     = &req.base;
	o.time_ms = srv_op_time_left_ms(&x->op);
	o.cb      = srv_pool_step_on_answer;
	o.arg     = x;
	return srv_op_wait(srv_pool_change_map(x->s, &o, (struct srv_map_change){0}));
}

static bool
is_split(const void *arg)
{
	return !rank_set_empty(&((const struct extension *)arg)->mapped);
}

/* These come first, because the engine adds no rank to a fault domain that is in state new. */
static int
extend_send_mapped(void *arg)
{
	struct extension *x = arg;

	return send_ranks(x, &x->mapped);
}

static int
extend_send_mapped_done(void *arg, const struct srv_outcome *outcome)
{
	struct extension *x = arg;

	if (outcome->failed != NULL && outcome->failed->daos_status != -DER_ALREADY)
		return srv_op_fail(&x->op, outcome->failed);
	return SRV_STEP_NEXT;
}

static int
extend_send(void *arg)
{
	struct extension *x = arg;

	return send_ranks(x, &x->unmapped);
}

static int
extend_send_done(void *arg, const struct srv_outcome *outcome)
{
	struct extension *x = arg;

	if (outcome->failed != NULL && (outcome->failed->daos_status == -DER_NO_PERM ||
					outcome->failed->daos_status == -DER_INVAL))
		return srv_op_fail_daos(&x->op, outcome->failed->daos_status, UNUSED_DOMAIN);
	if (outcome->failed != NULL)
		return srv_op_fail(&x->op, outcome->failed);
	x->resp = rpc_message_copy(outcome->value);
	return x->resp != NULL ? SRV_STEP_NEXT : -ENOMEM;
}

/* Each change of the map checks what it needs. */
static const struct srv_step extend_steps[] = {
    {"query the pool's ranks", SRV_NEEDS_LEADER, .start = extend_query, .done = extend_query_done,
     .only_if = may_need_split},
    {"add the ranks of a failed extension", SRV_NEEDS_NOTHING, .start = extend_send_mapped,
     .done = extend_send_mapped_done, .only_if = is_split},
    {"add the ranks", SRV_NEEDS_NOTHING, .start = extend_send, .done = extend_send_done},
};

static void
extend_finish(void *arg, struct rpc_status *failed)
{
	struct extension *x = arg;

	x->o.cb(failed, x->resp, x->o.arg);
}

static void
extend_fini(void *arg)
{
	struct extension *x = arg;

	mgmt__pool_extend_req__free_unpacked(x->req, NULL);
	protobuf_c_message_free_unpacked(x->resp, NULL);
	rank_set_fini(&x->mapped);
	rank_set_fini(&x->unmapped);
}

static const struct srv_op_type extend_type = {
    .name    = "pool extend",
    .size    = sizeof(struct extension),
    .steps   = extend_steps,
    .n_steps = ARRAY_SIZE(extend_steps),
    .finish  = extend_finish,
    .fini    = extend_fini,
};

int
srv_pool_extend(struct srv_pools *s, const struct srv_pool_opts *o)
{
	const struct har_instance *engine = srv_ready_engine(s);
	struct extension          *x      = srv_op_new(s->runner, &extend_type, o->time_ms);

	if (x == NULL)
		return -ENOMEM;
	x->op.caller = o->caller;
	x->s         = s;
	x->o         = *o;
	x->req       = rpc_message_copy(o->req);
	if (x->req == NULL || srv_pool_name_by_uuid(s, &x->req->base) < 0) {
		srv_op_discard(&x->op);
		return -ENOMEM;
	}
	x->may_need_split =
	    x->req->n_ranks > 1 && engine != NULL && !har_embedded_owns_storage(engine);
	return srv_op_post(&x->op);
}
