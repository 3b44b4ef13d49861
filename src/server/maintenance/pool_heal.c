/*
 * While self-healing is suspended, the leader excludes from the pools what the system has excluded,
 * as their policies say. Afterwards it tells the pools to look at their queued events again.
 */
#include "common/log.h"
#include "common/str.h"
#include "config/config.h"
#include "server/maintenance/maintenance_private.h"
#include "server/pools/pools.h"

#define QUERY_ENABLED 0x04U
/* Bits of the pool property self_heal. */
#define HEAL_EXCLUDE 0x1U
#define HEAL_REBUILD 0x6U /* at once or delayed */

#define DELAY_MS     10000 /* as the engine's: an excluded engine that restarts is back by then */
#define PASS_MS      120000
#define RESUME_TRIES 6

static bool
system_has(const struct srv_maintenance *s, const char *flag)
{
	return sysprop_policy_has(srv_self_heal_policy(s->deps.database), flag);
}

static void
on_pass_done(const struct rpc_status *failed, void *arg)
{
	struct srv_pool_heal *h = &((struct srv_maintenance *)arg)->heal;

	h->running = false;
	h->due_ms  = 0;
	if (failed != NULL || h->failed)
		return;
	if (rank_set_empty(&h->ranks))
		h->resume_tries = 0;
	else
		(void)rank_set_merge(&h->handled, &h->ranks); /* else the pass is repeated */
}

static int
on_pool_changed(const struct srv_walk_step *step, const struct rpc_status *failed,
		const ProtobufCMessage *resp, void *arg)
{
	struct srv_maintenance *s = arg;
	char                    text[600];

	s->heal.failed |= failed != NULL;
	if (failed != NULL)
		log_notice("%s failed for pool %s and is repeated: %s", step->method, step->pool,
			   rpc_status_format(failed, text, sizeof(text)));
	else if (step->rank != DAOS_RANK_NIL)
		log_notice("failed rank %u is excluded from pool %s", step->rank, step->pool);
	return 0;
}

struct request {
	const char             *method;
	const ProtobufCMessage *msg;
	char                  **id; /* its field that names the pool */
};

/* Sends the requests to one pool after the other. */
static int
walk_pools(struct srv_maintenance *s, const struct request *requests, size_t n,
	   const struct srv_walk_opts *opts)
{
	struct sys_pools pools = sys_db_pools(srv_maintenance_db(s));
	struct srv_walk *w     = srv_walk_new(s->deps.pools, opts);
	int              r     = w != NULL ? 0 : -ENOMEM;

	for (size_t i = 0; i < pools.n; i++)
		for (size_t k = 0; r == 0 && k < n && pools.v[i]->state == SYS_POOL_READY; k++) {
			*requests[k].id = TEXT(pools.v[i]->uuid.s);
			r = srv_walk_add(w, requests[k].method, *requests[k].id, DAOS_RANK_NIL,
					 requests[k].msg);
		}
	if (r == 0)
		return srv_walk_start_take(w);
	srv_walk_free(w);
	return r;
}

/* ---- excluding ---- */

static bool
has_failed(const struct sys_db *db, uint32_t rank)
{
	const struct sys_member *m = sys_db_member(db, rank);

	return m != NULL && (m->state & (SYS_MEMBER_EXCLUDED | SYS_MEMBER_ADMIN_EXCLUDED)) != 0 &&
	       !sys_db_rank_is_protected(db, rank);
}

static int
exclude_found(struct srv_maintenance *s, const struct sys_db *db)
{
	struct srv_walk_opts opts = {
	    .time_ms = PASS_MS, .each = on_pool_changed, .done = on_pass_done, .arg = s};
	struct srv_walk     *w   = srv_walk_new(s->deps.pools, &opts);
	Mgmt__PoolExcludeReq req = MGMT__POOL_EXCLUDE_REQ__INIT;
	int                  r   = w != NULL ? 0 : -ENOMEM;

	req.sys = s->deps.host->cfg->name;
	vec_foreach (&s->heal.exclusions, x) {
		req.id   = x->pool.s;
		req.rank = x->rank;
		if (r == 0 && has_failed(db, x->rank))
			r = srv_walk_add(w, "PoolExclude", req.id, req.rank, &req.base);
	}
	if (r == 0)
		return srv_walk_start_take(w);
	srv_walk_free(w);
	return r;
}

static void
on_pools_queried(const struct rpc_status *failed, void *arg)
{
	struct srv_maintenance *s  = arg;
	const struct sys_db    *db = srv_maintenance_db(s);

	s->heal.failed |= failed != NULL;
	if (db == NULL || exclude_found(s, db) < 0) {
		s->heal.failed = true;
		on_pass_done(NULL, s);
	}
}

/* An exclusion by command always starts a rebuild, so a pool that forbids either must wait. */
static bool
heals_itself(const Mgmt__PoolGetPropResp *resp)
{
	const Mgmt__PoolProperty *prop = resp->n_properties == 1 ? resp->properties[0] : NULL;

	return prop != NULL && prop->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL &&
	       (prop->numval & HEAL_EXCLUDE) != 0 && (prop->numval & HEAL_REBUILD) != 0;
}

static int
on_pool_queried(const struct srv_walk_step *step, const struct rpc_status *failed,
		const ProtobufCMessage *msg, void *arg)
{
	_cleanup_(rank_set_fini) struct rank_set enabled = RANK_SET_INIT;
	const Mgmt__PoolQueryResp               *resp    = (const Mgmt__PoolQueryResp *)msg;
	struct srv_maintenance                  *s       = arg;
	struct srv_pool_exclusion                x;
	int                                      r;

	s->heal.failed |= failed != NULL;
	if (str_eq(step->method, "PoolGetProp")) {
		s->heal.pool_heals =
		    failed == NULL && heals_itself((const Mgmt__PoolGetPropResp *)msg);
		return 0;
	}
	if (failed != NULL || !s->heal.pool_heals)
		return 0;
	r = uuid_from_text(step->pool, &x.pool)
		?: rank_set_parse(&enabled, resp->enabled_ranks, NULL);
	for (uint64_t rank = 0; r == 0 && rank_set_next(&s->heal.ranks, &rank); rank++) {
		x.rank = (uint32_t)rank;
		if (rank_set_has(&enabled, x.rank))
			r = vec_push(&s->heal.exclusions, x);
	}
	return r;
}

static int
start_excluding(struct srv_maintenance *s)
{
	Mgmt__PoolGetPropReq get    = MGMT__POOL_GET_PROP_REQ__INIT;
	Mgmt__PoolProperty   policy = MGMT__POOL_PROPERTY__INIT, *properties = &policy;
	Mgmt__PoolQueryReq   query      = MGMT__POOL_QUERY_REQ__INIT;
	const struct request requests[] = {{"PoolGetProp", &get.base, &get.id},
					   {"PoolQuery", &query.base, &query.id}};
	struct srv_walk_opts opts       = {
		  .time_ms = PASS_MS, .each = on_pool_queried, .done = on_pools_queried, .arg = s};

	s->heal.exclusions.n = 0;
	policy.number        = pool_prop_find("self_heal")->number;
	get.sys = query.sys = s->deps.host->cfg->name;
	get.properties      = &properties;
	get.n_properties    = 1;
	query.query_mask    = QUERY_ENABLED;
	return walk_pools(s, requests, ARRAY_SIZE(requests), &opts);
}

static void
list_failed_ranks(struct srv_maintenance *s)
{
	const struct sys_db  *db = srv_maintenance_db(s);
	struct sys_members    ms = sys_db_members(db);
	struct srv_pool_heal *h  = &s->heal;

	for (size_t i = 0; i < ms.n; i++) {
		uint32_t rank = ms.v[i]->rank;

		/* Without memory, the next step tries again. */
		if (!has_failed(db, rank))
			(void)rank_set_del(&h->handled, rank);
		else if (!rank_set_has(&h->handled, rank))
			(void)rank_set_add(&h->ranks, rank);
	}
}

/* ---- resuming ---- */

/* Without pool_rebuild, which would restart a rebuild that an administrator has stopped. */
static int
start_resuming(struct srv_maintenance *s)
{
	Mgmt__PoolSelfHealEvalReq req  = MGMT__POOL_SELF_HEAL_EVAL_REQ__INIT;
	struct srv_walk_opts      opts = {
		 .time_ms = PASS_MS, .each = on_pool_changed, .done = on_pass_done, .arg = s};

	s->heal.resume_tries--;
	req.sys          = s->deps.host->cfg->name;
	req.sys_prop_val = TEXT("pool_exclude");
	return walk_pools(s, &(struct request){"PoolSelfHealEval", &req.base, &req.id}, 1, &opts);
}

void
srv_pool_heal_resume(struct srv_maintenance *s)
{
	s->heal.resume_tries = RESUME_TRIES;
	s->heal.due_ms       = loop_now_ms(s->loop);
}

bool
srv_pool_heal_step(struct srv_maintenance *s, bool suspended)
{
	struct srv_pool_heal *h   = &s->heal;
	uint64_t              now = loop_now_ms(s->loop);

	if (h->running)
		return true;
	rank_set_fini(&h->ranks);
	if (!suspended)
		rank_set_fini(&h->handled);
	else if (system_has(s, "pool_rebuild"))
		list_failed_ranks(s);
	if (!system_has(s, "pool_exclude") ||
	    (suspended ? rank_set_empty(&h->ranks) : h->resume_tries == 0)) {
		h->due_ms = 0;
		return false;
	}
	if (h->due_ms == 0)
		h->due_ms = now + DELAY_MS;
	if (now >= h->due_ms) {
		h->failed  = false;
		h->running = (suspended ? start_excluding(s) : start_resuming(s)) == 0;
	}
	return true;
}

void
srv_pool_heal_fini(struct srv_maintenance *s)
{
	rank_set_fini(&s->heal.handled);
	rank_set_fini(&s->heal.ranks);
	vec_fini(&s->heal.exclusions);
}
