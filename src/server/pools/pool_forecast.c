/*
 * The last step of a dry run of PoolExclude or PoolReintegrate. The request has passed the checks of
 * the real one. No engine has a dry run, so its answer is derived from the pool's map.
 */
#include <stdio.h>

#include "common/der.h"
#include "embedded/pool_ext.h"
#include "harness/settings.h"
#include "health/health.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"

/* Of DAOS_POOL_RF, in both engines. */
#define POOL_RF_DEFAULT 2
#define POOL_RF_MAX     4

#define REASON_SIZE 256

struct forecast {
	struct srv_op            op;
	struct srv_pools        *s;
	struct srv_pool_opts     o;
	struct srv_map_change    change;
	ProtobufCMessage        *req;
	Embedded__PoolExtension *ext; /* of the request; NULL: none */

	/* From the request. */
	const char *pool;
	uint32_t    rank;
	uint32_t   *targets;
	size_t      n_targets;
	bool        excludes, force;

	uint32_t targets_per_rank;
	bool     may_be_draining;
};

_printf_(3, 4) static int refuse(struct forecast *x, int32_t status, const char *fmt, ...)
{
	char    reason[REASON_SIZE];
	va_list ap;

	va_start(ap, fmt);
	(void)vsnprintf(reason, sizeof(reason), fmt, ap);
	va_end(ap);
	return srv_op_fail_daos(&x->op, status, reason);
}

/* ---- the rules of the engines ---- */

static int
check_selection(struct forecast *x, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	int                                      r     = health_pool_ranks(status, &ranks);

	if (r < 0)
		return r;
	if (!rank_set_has(&ranks, x->rank))
		return refuse(x, -DER_NONEXIST, "rank %u is not part of the pool", x->rank);
	for (size_t i = 0; x->targets_per_rank > 0 && i < x->n_targets; i++)
		if (x->targets[i] >= x->targets_per_rank)
			return refuse(x, -DER_NONEXIST,
				      "rank %u has no target %u; its last target is %u", x->rank,
				      x->targets[i], x->targets_per_rank - 1);
	return 0;
}

/* Whether none of the rank's targets stays in use. */
static bool
takes_whole_rank(const struct forecast *x, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set out = RANK_SET_INIT;

	(void)health_out_targets(status, x->rank, &out); /* otherwise those of the request count */
	return x->n_targets == 0 || (rank_set_add_array(&out, x->targets, x->n_targets) == 0 &&
				     rank_set_count(&out) == x->targets_per_rank);
}

/* The engines of a system are meant to have the same value. */
static uint32_t
failure_limit(const struct srv_pools *s)
{
	const struct har_instance *engine = srv_ready_engine(s);
	const struct cfg_server   *cfg = engine != NULL ? har_instance_launch_config(engine) : NULL;
	const char                *text  = cfg != NULL && cfg->n_engines > 0
					       ? cfg_engine_env(&cfg->engines[0], "DAOS_POOL_RF")
					       : NULL;
	uint32_t                   limit = 0;

	if (text == NULL || str_to_u32(text, 10, &limit) != 0 || limit > POOL_RF_MAX)
		return POOL_RF_DEFAULT;
	return limit;
}

static const char *
domain_of(uint32_t rank, const void *db)
{
	const struct sys_member *m = sys_db_member(db, rank);

	return m != NULL ? m->fault_domain : NULL;
}

/* The embedded engine counts only the ranks that hold values. */
static int
check_failure_limit(struct forecast *x, const Health__PoolStatus *status,
		    const struct rank_set *leaving)
{
	_cleanup_(rank_set_fini) struct rank_set failed = RANK_SET_INIT, earlier = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set out     = RANK_SET_INIT;
	uint32_t                                 limit   = failure_limit(x->s);
	size_t                                   domains = 0;
	int r = rank_set_parse(&out, status->disabled_ranks, NULL);

	if (r < 0)
		return r;
	if (status->single_copy)
		r = health_ranks_among(status->used_ranks, leaving, &failed)
			?: health_ranks_among(status->used_ranks, &out, &earlier);
	else
		r = rank_set_copy(&failed, leaving)
			?: rank_set_parse(&earlier, status->unrebuilt_ranks, NULL);
	r = r ?: rank_set_merge(&failed, &earlier)
		?: health_count_domains(&failed, domain_of, x->op.db, &domains);
	if (r < 0 || domains <= limit)
		return r;
	return refuse(x, -DER_RF,
		      "more than %u fault domains (DAOS_POOL_RF) would have failed; --force "
		      "excludes rank %u anyway",
		      limit, x->rank);
}

static int
judge_exclusion(struct forecast *x, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set named = RANK_SET_INIT, leaving = RANK_SET_INIT;
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;
	int r = rank_set_parse(&named, x->ext != NULL ? x->ext->planned_ranks : "", NULL)
		    ?: rank_set_add(&named, x->rank)
		    ?: health_used_among(status, &named, &leaving)
		    ?: health_used_ranks(status, &used);

	if (r < 0 || !rank_set_has(&leaving, x->rank))
		return r; /* the map stays as it is */
	if (x->force)
		return 0;
	if (status->single_copy && takes_whole_rank(x, status) &&
	    health_ranks_within(&used, &leaving))
		return refuse(
		    x, -DER_RF,
		    "rank %u has the pool's last targets in use; --force excludes it anyway",
		    x->rank);
	return check_failure_limit(x, status, &leaving);
}

static int
judge_reintegration(struct forecast *x, const Health__PoolStatus *status)
{
	_cleanup_(rank_set_fini) struct rank_set holders = RANK_SET_INIT;
	int r = rank_set_parse(&holders, status->used_ranks, NULL);

	x->may_be_draining =
	    !status->single_copy && status->rebuild != HEALTH__POOL_STATUS__REBUILD__IDLE;
	if (r < 0 || x->force || !x->change.lacks_shard || !rank_set_has(&holders, x->rank))
		return r;
	return refuse(x, -DER_DATA_LOSS,
		      "rank %u is empty but held the only copy of some values; --force accepts "
		      "that the pool has lost them",
		      x->rank);
}

/* ---- the steps ---- */

static int
forecast_check(void *arg)
{
	struct forecast         *x        = arg;
	struct srv_pool_opts     o        = x->o;
	struct srv_pool_request *prepared = NULL;
	int                      r;

	o.req = x->req;
	r     = srv_pool_prepare(x->s, &o, &prepared, &x->op.status);
	srv_pool_request_free(prepared);
	return r < 0 ? r : SRV_STEP_NEXT;
}

static bool
is_move(const void *arg)
{
	return srv_pool_is_move(((const struct forecast *)arg)->req);
}

static int
forecast_check_releases(void *arg)
{
	struct forecast *x = arg;

	return srv_op_wait(srv_pool_check_releases(x->s, x->req, false, srv_op_on_commit, x));
}

static int
forecast_read_map(void *arg)
{
	struct forecast *x = arg;

	/* The rest of the time is for saying that the pool is silent. */
	return srv_pool_read_map(x->s, x->pool, srv_op_time_left_ms(&x->op) * 3 / 4 + 1, &x->op)
		   ?: SRV_STEP_WAIT;
}

static int
forecast_read_map_done(void *arg, const struct srv_outcome *outcome)
{
	struct forecast          *x      = arg;
	const Health__PoolStatus *status = outcome->value;
	int                       r;

	if (status == NULL || x->op.db == NULL)
		return refuse(x, -DER_TIMEDOUT, "the pool does not answer");
	x->targets_per_rank = health_targets_per_rank(status);

	r = check_selection(x, status);
	if (r == 0)
		r = x->excludes ? judge_exclusion(x, status) : judge_reintegration(x, status);
	return r < 0 ? r : SRV_STEP_NEXT;
}

static bool
may_be_draining(const void *arg)
{
	const struct forecast *x = arg;

	return x->may_be_draining && x->targets_per_rank > 0;
}

static int
forecast_read_targets(void *arg)
{
	struct forecast           *x   = arg;
	Mgmt__PoolQueryTargetReq   req = MGMT__POOL_QUERY_TARGET_REQ__INIT;
	_cleanup_(freep) uint32_t *all = calloc(x->targets_per_rank, sizeof(*all));

	if (all == NULL)
		return -ENOMEM;
	for (uint32_t i = 0; i < x->targets_per_rank; i++)
		all[i] = i;
	req.sys       = x->s->cfg->name;
	req.id        = TEXT(x->pool);
	req.rank      = x->rank;
	req.targets   = x->n_targets > 0 ? x->targets : all;
	req.n_targets = x->n_targets ?: x->targets_per_rank;
	return srv_pool_step_call(x->s, &x->op, "PoolQueryTarget", &req.base,
				  srv_op_time_left_ms(&x->op));
}

static int
forecast_read_targets_done(void *arg, const struct srv_outcome *outcome)
{
	struct forecast                 *x    = arg;
	const Mgmt__PoolQueryTargetResp *resp = outcome->value;

	if (outcome->failed != NULL)
		return srv_op_fail(&x->op, outcome->failed);
	for (size_t i = 0; i < resp->n_infos; i++)
		if (resp->infos[i]->state == MGMT__POOL_QUERY_TARGET_INFO__TARGET_STATE__DRAIN)
			return refuse(x, -DER_BUSY, "the pool is still draining rank %u", x->rank);
	return SRV_STEP_NEXT;
}

static int
forecast_check_erasure(void *arg)
{
	struct forecast *x = arg;

	return srv_pool_step_check_erasure(x->s, &x->op, x->req);
}

/* The last copies come last, because --keep-data disregards that refusal and needs all others. */
static const struct srv_step forecast_steps[] = {
    {"check the request", SRV_NEEDS_LEADER, .start = forecast_check},
    {"check the engines' releases", SRV_NEEDS_LEADER, .start = forecast_check_releases,
     .only_if = is_move},
    {"read the pool's map", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER, .start = forecast_read_map,
     .done = forecast_read_map_done},
    {"read the rank's targets", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER, .start = forecast_read_targets,
     .done = forecast_read_targets_done, .only_if = may_be_draining},
    {"look for last copies", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER, .start = forecast_check_erasure,
     .only_if = is_move},
};

static void
forecast_finish(void *arg, struct rpc_status *failed)
{
	struct forecast      *x            = arg;
	Mgmt__PoolExcludeResp excluded     = MGMT__POOL_EXCLUDE_RESP__INIT;
	Mgmt__PoolReintResp   reintegrated = MGMT__POOL_REINT_RESP__INIT;
	ProtobufCMessage     *resp         = x->excludes ? &excluded.base : &reintegrated.base;

	x->o.cb(failed, failed == NULL ? resp : NULL, x->o.arg);
}

static void
forecast_fini(void *arg)
{
	struct forecast *x = arg;

	protobuf_c_message_free_unpacked(x->req, NULL);
	pool_ext_freep(&x->ext);
}

static const struct srv_op_type forecast_type = {
    .name    = "dry run of a pool map change",
    .size    = sizeof(struct forecast),
    .steps   = forecast_steps,
    .n_steps = ARRAY_SIZE(forecast_steps),
    .finish  = forecast_finish,
    .fini    = forecast_fini,
};

static void
read_request(struct forecast *x)
{
	const Mgmt__PoolExcludeReq *exclude = (const Mgmt__PoolExcludeReq *)x->req;
	const Mgmt__PoolReintReq   *reint   = (const Mgmt__PoolReintReq *)x->req;

	x->excludes  = x->req->descriptor == &mgmt__pool_exclude_req__descriptor;
	x->pool      = x->excludes ? exclude->id : reint->id;
	x->rank      = x->excludes ? exclude->rank : reint->rank;
	x->targets   = x->excludes ? exclude->target_idx : reint->target_idx;
	x->n_targets = x->excludes ? exclude->n_target_idx : reint->n_target_idx;
	x->force     = x->excludes ? exclude->force : x->ext != NULL && x->ext->accept_data_loss;
}

int
srv_pool_forecast(struct srv_pools *s, const struct srv_pool_opts *o, struct srv_map_change change)
{
	struct forecast *x = srv_op_new(s->runner, &forecast_type, o->time_ms);
	int              r = -ENOMEM;

	if (x == NULL)
		return -ENOMEM;
	x->op.caller = o->caller;
	x->s         = s;
	x->o         = *o;
	x->change    = change;
	x->req       = rpc_message_copy(o->req);
	if (x->req != NULL)
		r = srv_pool_name_by_uuid(s, x->req) ?: pool_ext_read(x->req, &x->ext);
	if (r < 0) {
		srv_op_discard(&x->op);
		return r;
	}
	read_request(x);
	return srv_op_post(&x->op);
}
