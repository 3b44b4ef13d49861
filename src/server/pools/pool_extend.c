/*
 * PoolExtend and its dry run, as far as health/further_rank.h allows it.
 *
 * The ranks of a failed extension stay in the pool's map. Upstream's engine adds them
 * again, but refuses a request that also has ranks outside of the map. Those get a second request.
 * See DEFECT_REPEATED_EXTENSION.
 */
#include "common/der.h"
#include "common/log.h"
#include "embedded/pool_ext.h"
#include "harness/embedded.h"
#include "health/further_rank.h"
#include "health/health.h"
#include "health/pool_history.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "rpc/message.h"
#include "server/poolquery/poolquery.h"
#include "server/pools/pool_private.h"
#include "server/releases/releases.h"
#include "system/former_domains.h"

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
	struct srv_op               op;
	struct srv_pools           *s;
	struct srv_pool_opts        o;
	Mgmt__PoolExtendReq        *req;
	ProtobufCMessage           *resp;
	bool                        has_upstream_engine;
	struct uuid                 pool;
	struct srv_pool_query       query;
	struct rank_set             ranks, used; /* of the request, and of the pool */
	struct health_further_ranks further;
	char                       *warning;
	/* The ranks that the map has, and the others. Both are empty for a single request. */
	struct rank_set mapped, unmapped;
};

/* ---- the checks ---- */

static bool
is_dry_run(const void *arg)
{
	return ((const struct extension *)arg)->o.is_dry_run;
}

static bool
is_real(const void *arg)
{
	return !is_dry_run(arg);
}

static bool
has_upstream_engine(const void *arg)
{
	return ((const struct extension *)arg)->has_upstream_engine;
}

/* The change of the map does this for a real request, with the pool locked. */
static int
extend_check(void *arg)
{
	struct extension *x = arg;

	return srv_pool_check_call(x->s, "PoolExtend", &x->req->base, &x->op.status);
}

/* The request itself refuses a rank that is no member. */
static int
extend_resolve(void *arg)
{
	struct extension *x = arg;
	int               r = srv_pool_resolve(x->s, x->req->id, &x->pool, &x->op.status);

	for (size_t i = 0; r == 0 && i < x->req->n_ranks; i++)
		if (sys_db_member(x->op.db, x->req->ranks[i]) != NULL)
			r = rank_set_add(&x->ranks, x->req->ranks[i]);
	return r;
}

static int
extend_read_map(void *arg)
{
	struct extension                                    *x = arg;
	_cleanup_(health_history_freep) Health__PoolHistory *history =
	    srv_pool_history(x->op.db, &x->pool);
	_cleanup_(rank_set_fini) struct rank_set returned = RANK_SET_INIT;
	uint64_t                                 now_ms   = loop_now_ms(x->s->loop);

	if (history == NULL || rank_set_parse(&returned, history->returned_ranks, NULL) < 0)
		return -ENOMEM;
	srv_pool_query_start(&x->query, x->s->poolquery, &x->pool,
			     &(struct srv_pool_query_opts){.facts         = HEALTH_POOL_ALL_TARGETS,
							   .returning     = &returned,
							   .asker         = SRV_ASKER_COMMAND,
							   .map_since_ms  = now_ms,
							   .rest_since_ms = now_ms,
							   .done          = srv_op_on_done,
							   .arg           = x});
	return SRV_STEP_WAIT;
}

static void
extend_read_map_cancel(void *arg)
{
	srv_pool_query_cancel(&((struct extension *)arg)->query);
}

/* A removed rank stays in the map, and its domain keeps its number for a host that returns. */
static const char *
mapped_domain(uint32_t rank, const void *arg)
{
	const struct sys_pool_domains *v = arg;

	return sys_pool_domain_of(rank, v) ?: sys_db_removed_domain(v->db, rank);
}

static const char *
present_domain(uint32_t rank, const void *arg)
{
	const struct sys_member *m =
	    sys_db_member(((const struct sys_pool_domains *)arg)->db, rank);

	return m != NULL ? m->fault_domain : NULL;
}

static int
find_further_ranks(struct extension *x, const Health__PoolStatus *status)
{
	_cleanup_(health_history_freep) Health__PoolHistory *history =
	    srv_pool_history(x->op.db, &x->pool);
	_cleanup_(sys_pool_domains_fini) struct sys_pool_domains view = {.db   = x->op.db,
									 .pool = &x->pool};
	const struct health_pool_details                        *details =
            x->query.probe != NULL ? health_pool_probe_details(x->query.probe) : NULL;
	const struct health_extension e = {.status  = status,
					   .history = history,
					   .is_busy = details == NULL || details->busy ||
						      status->rebuild !=
							  HEALTH__POOL_STATUS__REBUILD__IDLE,
					   .ranks          = &x->ranks,
					   .mapped_domain  = mapped_domain,
					   .present_domain = present_domain,
					   .arg            = &view};

	if (history == NULL)
		return -ENOMEM;
	return sys_former_domains_read(view.db, &view.former)
		   ?: health_find_further_ranks(&e, &x->further);
}

/* A pool that does not answer is judged by its latest map, and the request reports its own errors. */
static int
extend_judge_map(void *arg)
{
	struct extension      *x      = arg;
	const struct sys_pool *record = sys_db_pool(x->op.db, &x->pool);
	Health__Pool           pool   = HEALTH__POOL__INIT;
	const struct rank_set *known;

	if (x->query.probe != NULL)
		health_pool_probe_result(x->query.probe, &pool);
	if (pool.status == NULL)
		pool.status = srv_poolquery_last_status(x->s->poolquery, &x->pool, &(uint64_t){0});
	if (pool.status != NULL)
		return health_used_ranks(pool.status, &x->used)
			   ?: find_further_ranks(x, pool.status);
	known = record != NULL ? srv_pool_known_ranks(x->s, record) : NULL;
	return known != NULL ? rank_set_copy(&x->used, known) : SRV_STEP_NEXT;
}

static bool
has_further_ranks(const void *arg)
{
	return !rank_set_empty(&((const struct extension *)arg)->further.ranks);
}

static bool
needs_releases(const void *arg)
{
	return is_dry_run(arg) || has_further_ranks(arg);
}

static int
extend_check_releases(void *arg)
{
	struct extension *x = arg;

	return srv_op_wait(
	    srv_pool_check_releases(x->s, &x->req->base, false, srv_op_on_commit, x));
}

/* The engines have one release by now. That of the clients is not known. */
static int
extend_judge_further_ranks(void *arg)
{
	struct extension      *x      = arg;
	const struct sys_pool *record = sys_db_pool(x->op.db, &x->pool);
	const char            *name   = record != NULL ? sys_pool_name(record) : x->pool.s;
	_cleanup_(freep) char *ranks  = rank_set_text(&x->further.ranks);
	int r = srv_releases_have(x->s->releases, x->op.db, &x->used, DEFECT_FURTHER_RANK);

	if (r != 0)
		return r < 0 ? r : health_refuse_further_ranks(&x->further, name, &x->op.fault);
	if (ranks != NULL)
		x->warning = str_format(HEALTH_OLD_CLIENT_WARNING, name, ranks);
	return x->warning != NULL ? SRV_STEP_NEXT : -ENOMEM;
}

/* ---- the requests ---- */

static bool
may_need_split(const void *arg)
{
	const struct extension *x = arg;

	return is_real(x) && x->has_upstream_engine && x->req->n_ranks > 1;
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
	_cleanup_(freep) uint32_t *list   = NULL;
	Mgmt__PoolExtendReq        req    = *x->req;
	struct srv_pool_opts       o      = x->o;
	struct srv_map_change      change = {0};

	if (!rank_set_empty(ranks)) {
		if (rank_set_array(ranks, &list, &req.n_ranks) < 0)
			return -ENOMEM;
		req.ranks = list;
	}
	if (x->has_upstream_engine)
		change = (struct srv_map_change){.added = &x->ranks, .used = &x->used};
	o.req     = &req.base;
	o.time_ms = srv_op_time_left_ms(&x->op);
	o.cb      = srv_pool_step_on_answer;
	o.arg     = x;
	return srv_op_wait(srv_pool_change_map(x->s, &o, change));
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

/* The real request meets this check on its way to the engine. */
static int
extend_check_erasure(void *arg)
{
	struct extension *x = arg;

	return srv_pool_step_check_erasure(x->s, &x->op, &x->req->base);
}

/* Each change of the map checks what it needs. */
static const struct srv_step extend_steps[] = {
    {"check the request", SRV_NEEDS_LEADER, .start = extend_check, .only_if = is_dry_run},
    {"find the pool", SRV_NEEDS_LEADER, .start = extend_resolve, .only_if = has_upstream_engine},
    {"read the pool's map", SRV_NEEDS_LEADER, .start = extend_read_map,
     .cancel = extend_read_map_cancel, .only_if = has_upstream_engine},
    {"compare the fault domains", SRV_NEEDS_LEADER, .start = extend_judge_map,
     .only_if = has_upstream_engine},
    {"check the engines' releases", SRV_NEEDS_LEADER, .start = extend_check_releases,
     .only_if = needs_releases},
    {"judge the further ranks", SRV_NEEDS_LEADER, .start = extend_judge_further_ranks,
     .only_if = has_further_ranks},
    {"look for last copies", SRV_NEEDS_LEADER, .start = extend_check_erasure,
     .only_if = is_dry_run},
    {"query the pool's ranks", SRV_NEEDS_LEADER, .start = extend_query, .done = extend_query_done,
     .only_if = may_need_split},
    {"add the ranks of a failed extension", SRV_NEEDS_NOTHING, .start = extend_send_mapped,
     .done = extend_send_mapped_done, .only_if = is_split},
    {"add the ranks", SRV_NEEDS_NOTHING, .start = extend_send, .done = extend_send_done,
     .only_if = is_real},
};

static void
extend_finish(void *arg, struct rpc_status *failed)
{
	struct extension       *x     = arg;
	Mgmt__PoolExtendResp    empty = MGMT__POOL_EXTEND_RESP__INIT;
	Embedded__PoolExtension ext   = EMBEDDED__POOL_EXTENSION__INIT;
	ProtobufCMessage       *resp  = x->resp ?: &empty.base;

	ext.warnings   = &x->warning;
	ext.n_warnings = 1;
	if (failed == NULL && x->warning != NULL)
		(void)pool_ext_add(resp, &ext); /* the answer matters more */
	if (failed == NULL && x->warning != NULL && is_real(x))
		log_notice("%s", x->warning);
	x->o.cb(failed, failed == NULL ? resp : NULL, x->o.arg);
	pool_ext_clear(&empty.base);
}

static void
extend_fini(void *arg)
{
	struct extension *x = arg;

	mgmt__pool_extend_req__free_unpacked(x->req, NULL);
	protobuf_c_message_free_unpacked(x->resp, NULL);
	srv_pool_query_cancel(&x->query);
	rank_set_fini(&x->ranks);
	rank_set_fini(&x->used);
	health_further_ranks_fini(&x->further);
	free(x->warning);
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
	x->has_upstream_engine = engine != NULL && !har_embedded_owns_storage(engine);
	return srv_op_post(&x->op);
}
