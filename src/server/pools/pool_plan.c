/*
 * What a request for a new pool becomes: its properties, its ranks and its bytes on each. A creation
 * sends the result to the engine. PoolCreatePlan only describes it, and locks and stores nothing.
 */
#include <stdio.h>
#include <string.h>

#include "common/der.h"
#include "common/sysprop.h"
#include "harness/embedded.h"
#include "harness/launch.h"
#include "plan/plan.pb-c.h"
#include "rpc/caller.h"
#include "rpc/message.h"
#include "server/pools/pool_private.h"
#include "server/targets/targets.h"

#define PROP_LABEL  1
#define PROP_RD_FAC 11

/* ---- properties ---- */

static const Mgmt__PoolProperty *
find_property(const Mgmt__PoolCreateReq *req, uint32_t number)
{
	for (size_t i = 0; i < req->n_properties; i++) {
		if (req->properties[i]->number == number)
			return req->properties[i];
	}
	return NULL;
}

const char *
srv_pool_label_of(const Mgmt__PoolCreateReq *req)
{
	const Mgmt__PoolProperty *p = find_property(req, PROP_LABEL);

	return p != NULL && p->value_case == MGMT__POOL_PROPERTY__VALUE_STRVAL ? p->strval : "";
}

static int
add_property(Mgmt__PoolCreateReq *req, const struct pool_prop *prop, const char *value)
{
	_cleanup_(freep) Mgmt__PoolProperty *p = calloc(1, sizeof(*p));
	Mgmt__PoolProperty                 **list;
	int                                  r;

	if (p == NULL)
		return -ENOMEM;
	r = srv_pool_prop_make(prop, value, p);
	if (r < 0)
		return r;
	list = realloc(req->properties, (req->n_properties + 1) * sizeof(*list));
	if (list == NULL)
		return -ENOMEM;
	list[req->n_properties++] = TAKE_PTR(p);
	req->properties           = list;
	return 0;
}

/* New pools begin with the properties the system has for all, unless the request has others. */
static int
add_system_properties(const struct srv_pools *s, Mgmt__PoolCreateReq *req)
{
	const struct sysprop *sys;

	for (size_t i = 0; (sys = sysprop_at(i)) != NULL; i++) {
		const struct pool_prop *prop = srv_pool_prop_of(sys->key);
		int                     r;

		if (prop == NULL || find_property(req, prop->number) != NULL)
			continue;
		r = add_property(req, prop, srv_system_property(s->database, sys));
		if (r < 0)
			return r;
	}
	return 0;
}

int
srv_pool_check_identity(const struct srv_pools *s, const struct uuid *pool,
			const Mgmt__PoolCreateReq *req, struct fault *f)
{
	const char *label = srv_pool_label_of(req);

	if (str_empty(label))
		return fault_set(f, FAULT_SERVER_POOL_NO_LABEL,
				 "cannot create a pool without a pool label");
	return srv_pool_check_free_label(s, pool, label, f) ?: srv_pool_check_new_uuid(s, pool, f);
}

/* ---- ranks and bytes ---- */

int
srv_pool_step_ask_targets(struct srv_pools *s, struct srv_op *op)
{
	const struct har_instance *engine = srv_ready_engine(s);

	if (engine != NULL && har_embedded_owns_storage(engine))
		return SRV_STEP_NEXT; /* its pools can mix any numbers */
	return srv_targets_step_ask(s->targets, op);
}

static int
find_usable_ranks(const struct srv_pools *s, struct rank_set *ret, struct fault *f)
{
	struct sys_members ms = sys_db_members(srv_db_get(s->database));

	for (size_t i = 0; i < ms.n; i++) {
		int r;

		if ((ms.v[i]->state & SYS_MEMBERS_AVAILABLE) == 0)
			continue;
		r = rank_set_add(ret, ms.v[i]->rank);
		if (r < 0)
			return r;
	}
	return s->admit(SRV_POOL_PLACE_ANYWHERE, ret, f, s->admit_arg);
}

/* srv_pool_size() refuses sizes that make no sense. */
static struct srv_rank_demand
demand_of(const Mgmt__PoolCreateReq *req)
{
	struct srv_rank_demand demand = {.n_ranks = req->num_ranks};

	for (size_t t = 0; t < SYS_POOL_TIERS; t++) {
		double bytes = 0;

		if (t < req->n_tier_bytes)
			bytes = (double)req->tier_bytes[t] * req->num_ranks;
		else if (t < req->n_tier_ratio)
			bytes = (double)req->total_bytes * req->tier_ratio[t];
		demand.bytes[t] = srv_tier_share(t, bytes, req->mem_ratio);
	}
	return demand;
}

/* Every record counts: a pool has its space from the start of its creation until it is destroyed. */
static int
count_pools(struct srv_pools *s, const struct rank_set *ranks, struct srv_rank_choice *choice)
{
	const struct sys_db *db      = srv_db_get(s->database);
	struct sys_members   members = sys_db_members(db);
	struct sys_pools     pools   = sys_db_pools(db);
	int                  r       = srv_rank_choice_init(choice, &members, ranks);

	if (r < 0)
		return r;
	for (size_t i = 0; i < pools.n; i++) {
		const struct rank_set *known = srv_pool_known_ranks(s, pools.v[i]);

		if (known == NULL)
			return -ENOMEM;
		srv_rank_choice_add_pool(choice, pools.v[i], known);
	}
	return 0;
}

/* The best choice so far. */
struct selection {
	struct srv_rank_demand  demand;
	uint32_t               *ranks; /* NULL: none */
	struct srv_choice_merit merit;
};

static void
selection_fini(struct selection *best)
{
	free(best->ranks);
}

static int
select_among(struct srv_pools *s, const struct rank_set *candidates, struct selection *best)
{
	_cleanup_(srv_rank_choice_fini) struct srv_rank_choice choice = {0};
	_cleanup_(freep) uint32_t                             *ranks  = NULL;
	struct srv_choice_merit                                merit;
	int                                                    r;

	if (rank_set_count(candidates) < best->demand.n_ranks)
		return 0;
	ranks = calloc(best->demand.n_ranks, sizeof(*ranks));
	r     = ranks != NULL ? count_pools(s, candidates, &choice) : -ENOMEM;
	if (r < 0)
		return r;
	merit = srv_rank_choice_make(&choice, &best->demand, &s->refusals, ranks);
	if (best->ranks != NULL && !srv_choice_is_better(merit, best->merit))
		return 0;
	free(best->ranks);
	best->ranks = TAKE_PTR(ranks);
	best->merit = merit;
	return 0;
}

/* Chooses once for each number of targets. */
static int
select_by_targets(struct srv_pools *s, const struct health_target_counts *usable, bool with_unknown,
		  struct selection *best)
{
	int r = 0;

	for (uint32_t n = 0; r == 0 && (n = health_targets_next(usable, n)) != 0;) {
		_cleanup_(rank_set_fini) struct rank_set candidates = RANK_SET_INIT;

		vec_foreach (&usable->list, c)
			if (r == 0 && (c->targets == n || (c->targets == 0 && with_unknown)))
				r = rank_set_add(&candidates, c->rank);
		r = r ?: select_among(s, &candidates, best);
	}
	return r;
}

static int
list_targets(const struct srv_pools *s, const struct rank_set *ranks,
	     struct health_target_counts *out)
{
	_cleanup_(freep) uint32_t *list = NULL;
	size_t                     n    = 0;

	return rank_set_array(ranks, &list, &n)
		   ?: srv_targets_list(s->targets, srv_db_get(s->database), list, n, out);
}

/* Where the numbers of targets differ, a rank with an unknown one is the last resort. */
static int
choose_some_ranks(struct srv_pools *s, const struct rank_set *usable, Mgmt__PoolCreateReq *req,
		  bool *ret_is_chosen, struct fault *f)
{
	_cleanup_(health_target_counts_fini) struct health_target_counts counts = {0};
	_cleanup_(selection_fini) struct selection best = {.demand = demand_of(req)};
	int                                        r    = list_targets(s, usable, &counts);

	if (r < 0)
		return r;
	if (health_targets_are_mixed(&counts))
		r = select_by_targets(s, &counts, false, &best);
	else
		r = select_among(s, usable, &best);
	if (r == 0 && best.ranks == NULL)
		r = select_by_targets(s, &counts, true, &best);
	if (r < 0)
		return r;
	if (best.ranks == NULL) /* no number has enough ranks */
		return health_targets_check_creation(&counts, f);
	*ret_is_chosen = true;
	return srv_set_ranks(&req->ranks, &req->n_ranks, best.ranks, best.demand.n_ranks);
}

int
srv_pool_note_answer(struct srv_pools *s, const Mgmt__PoolCreateReq *req, bool is_refused)
{
	_cleanup_(srv_rank_choice_fini) struct srv_rank_choice choice = {0};
	_cleanup_(rank_set_fini) struct rank_set               ranks  = RANK_SET_INIT;
	int                                                    r;

	if (!is_refused && s->refusals.ranks.n == 0)
		return 0;
	r = rank_set_add_array(&ranks, req->ranks, req->n_ranks) ?: count_pools(s, &ranks, &choice);
	return r ?: srv_rank_choice_note_answer(&choice, is_refused, &s->refusals);
}

static int
choose_ranks(struct srv_pools *s, Mgmt__PoolCreateReq *req, bool *ret_is_chosen, struct fault *f)
{
	_cleanup_(rank_set_fini) struct rank_set usable = RANK_SET_INIT;
	int                                      r;

	r = srv_pool_admit(s, SRV_POOL_PLACE, req->ranks, req->n_ranks, f);
	if (r < 0)
		return r;
	r = find_usable_ranks(s, &usable, f);
	if (r < 0)
		return r;
	if (req->n_ranks == 0 && req->num_ranks > 0 && req->num_ranks < rank_set_count(&usable))
		r = choose_some_ranks(s, &usable, req, ret_is_chosen, f);
	return r ?: srv_pool_check_ranks(req, &usable, f);
}

static struct srv_size_env
size_env(const struct cfg_server *cfg)
{
	struct srv_size_env env = {.has_engines = cfg->n_engines > 0};

	if (env.has_engines) {
		env.has_bdevs = cfg_engine_has_bdevs(&cfg->engines[0]);
		env.md_on_ssd = cfg_engine_md_on_ssd(&cfg->engines[0]);
		env.targets   = (uint32_t)cfg->engines[0].targets;
	}
	return env;
}

int
srv_pool_complete_request(struct srv_pools *s, Mgmt__PoolCreateReq *req, bool *ret_is_chosen,
			  struct fault *f)
{
	_cleanup_(health_target_counts_fini) struct health_target_counts counts = {0};
	struct srv_size_env                                              env    = size_env(s->cfg);
	int                                                              r;

	r = add_system_properties(s, req);
	if (r < 0)
		return r;
	r = choose_ranks(s, req, ret_is_chosen, f);
	if (r < 0)
		return r;
	r = srv_targets_list(s->targets, srv_db_get(s->database), req->ranks, req->n_ranks, &counts)
		?: health_targets_check_creation(&counts, f);
	if (r < 0)
		return r;
	/* An engine aborts if its share for a target is too small. */
	env.targets = health_targets_next(&counts, 0) ?: env.targets;
	free(TAKE_PTR(req->fault_domains));
	req->n_fault_domains = 0;
	r = sys_domain_compress(sys_db_domains(srv_db_get(s->database)), req->ranks, req->n_ranks,
				&req->fault_domains, &req->n_fault_domains, f);
	if (r < 0)
		return r;
	return srv_pool_size(&env, req, f);
}

/* ---- rd_fac ---- */

/*
 * The tree is one word of flags, three for the root and for each domain, then the ranks. A domain
 * begins with its level. A pool's map spreads the copies over those of level 1, which have the ranks.
 */
static size_t
count_domains(const Mgmt__PoolCreateReq *req)
{
	size_t n = 0;

	for (size_t at = 1; at + req->n_ranks < req->n_fault_domains; at += 3)
		n += req->fault_domains[at] == 1;
	return n;
}

static const Mgmt__PoolProperty *
given_rd_fac(const Mgmt__PoolCreateReq *req)
{
	const Mgmt__PoolProperty *p = find_property(req, PROP_RD_FAC);

	return p != NULL && p->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL ? p : NULL;
}

int
srv_pool_check_rd_fac(const Mgmt__PoolCreateReq *req, struct fault *f)
{
	const Mgmt__PoolProperty *given = given_rd_fac(req);

	return given != NULL ? pool_prop_check_rd_fac(given->numval, count_domains(req), f) : 0;
}

static bool
has_embedded_engine(const struct srv_pools *s)
{
	const struct har_instance *engine = srv_ready_engine(s);

	return engine != NULL ? har_embedded_owns_storage(engine)
			      : har_launch_is_embedded(s->cfg, &s->cfg->engines[0]);
}

static uint32_t
resulting_rd_fac(const Mgmt__PoolCreateReq *req, bool is_embedded)
{
	const Mgmt__PoolProperty *given = given_rd_fac(req);

	if (given != NULL)
		return (uint32_t)given->numval;
	return is_embedded ? 0 : (uint32_t)MIN(count_domains(req) - 1, (size_t)POOL_RD_FAC_DEFAULT);
}

int
srv_pool_settle_rd_fac(const struct srv_pools *s, Mgmt__PoolCreateReq *req,
		       struct rpc_status *failed)
{
	struct fault f = FAULT_INIT;
	char         value[16];

	if ((req->fault_domains[0] & SYS_DOMAIN_HAS_PERFORMANCE_LEVELS) == 0)
		return 0;
	if (srv_pool_check_rd_fac(req, &f) < 0) {
		rpc_status_from_daos_reason(failed, -DER_INVAL, f.description);
		return -EREMOTEIO;
	}
	if (find_property(req, PROP_RD_FAC) != NULL || has_embedded_engine(s))
		return 0;
	(void)snprintf(value, sizeof(value), "%u", resulting_rd_fac(req, false));
	return add_property(req, pool_prop_by_number(PROP_RD_FAC), value);
}

/* ---- PoolCreatePlan ---- */

/* req is complete, so its ranks are members. */
static int
reply_with_plan(const struct srv_pools *s, struct srv_op *op, const Mgmt__PoolCreateReq *req)
{
	_cleanup_(freep) Plan__PlannedRank **rows = srv_make_rows(req->n_ranks, sizeof(**rows));
	Plan__PoolPlan                       plan = PLAN__POOL_PLAN__INIT;

	if (rows == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < req->n_ranks; i++) {
		const struct sys_member *m = sys_db_member(srv_db_get(s->database), req->ranks[i]);

		plan__planned_rank__init(rows[i]);
		rows[i]->rank         = m->rank;
		rows[i]->addr         = TEXT(m->addr);
		rows[i]->fault_domain = m->fault_domain;
	}
	plan.dry_run          = true;
	plan.tgt_ranks        = req->ranks;
	plan.n_tgt_ranks      = req->n_ranks;
	plan.tier_bytes       = req->tier_bytes;
	plan.n_tier_bytes     = req->n_tier_bytes;
	plan.md_on_ssd_active = size_env(s->cfg).md_on_ssd;
	if (plan.md_on_ssd_active)
		plan.mem_file_bytes =
		    (uint64_t)MIN(srv_tier_share(0, (double)req->tier_bytes[0], req->mem_ratio),
				  (double)INT64_MAX);
	plan.single_copy = has_embedded_engine(s);
	plan.rd_fac      = resulting_rd_fac(req, plan.single_copy);
	plan.members     = rows;
	plan.n_members   = req->n_ranks;
	return srv_op_reply(op, &plan.base);
}

static int
make_plan(struct srv_pools *s, Mgmt__PoolCreateReq *req, struct rpc_status *failed)
{
	struct fault f = FAULT_INIT;
	struct uuid  pool;
	bool         is_chosen;
	int          r;

	uuid_new(&pool);
	r = srv_pool_check_identity(s, &pool, req, &f)
		?: srv_pool_complete_request(s, req, &is_chosen, &f);
	if (r < 0) {
		srv_error_status(r, &f, failed);
		return r;
	}
	r = srv_pool_check_rd_fac(req, &f);
	if (r < 0) /* as the creation would answer */
		rpc_status_from_daos_reason(failed, -DER_INVAL, f.description);
	return r;
}

/* Every reader may ask, but a certificate with a prefix gets the answer that its creation would. */
static int
check_caller(const struct srv_pools *s, const struct rpc_call *call, const Mgmt__PoolCreateReq *req,
	     struct rpc_status *failed)
{
	const struct sec_identity *caller   = rpc_call_identity(call);
	Mgmt__PoolCreateReq        new_pool = *req;

	if (caller->role != SEC_COMPONENT_POOLS)
		return 0;
	new_pool.uuid = TEXT("");
	return srv_scope_check_request(srv_db_get(s->database), caller->pool_prefix, &new_pool.base,
				       failed);
}

struct dry_run {
	struct srv_op        op;
	struct srv_pools    *s;
	Mgmt__PoolCreateReq *req;
};

static int
dry_run_ask_targets(void *arg)
{
	struct dry_run *x = arg;

	return x->req != NULL ? srv_pool_step_ask_targets(x->s, &x->op) : -ENOMEM;
}

static int
dry_run_reply(void *arg)
{
	struct dry_run *x = arg;

	return make_plan(x->s, x->req, &x->op.status) ?: reply_with_plan(x->s, &x->op, x->req);
}

static const struct srv_step dry_run_steps[] = {
    {"learn the ranks' targets", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER, .start = dry_run_ask_targets,
     .done = srv_targets_step_ask_done},
    {"reply", SRV_NEEDS_LEADER, .start = dry_run_reply},
};

static void
dry_run_fini(void *arg)
{
	struct dry_run *x = arg;

	mgmt__pool_create_req__free_unpacked(x->req, NULL);
}

static const struct srv_op_type dry_run_type = {
    .name    = "pool create plan",
    .size    = sizeof(struct dry_run),
    .steps   = dry_run_steps,
    .n_steps = ARRAY_SIZE(dry_run_steps),
    .fini    = dry_run_fini,
};

void
srv_pool_create_plan(struct rpc_call *call, const ProtobufCMessage *msg, void *arg)
{
	_cleanup_(rpc_status_fini) struct rpc_status failed = RPC_STATUS_INIT;
	const Mgmt__PoolCreateReq                   *req    = (const Mgmt__PoolCreateReq *)msg;
	struct srv_pools                            *s      = arg;
	struct dry_run                              *x;

	if (check_caller(s, call, req, &failed) < 0 ||
	    srv_pool_check_acl(req->acl, req->n_acl, &failed) < 0) {
		rpc_call_fail(call, &failed);
		return;
	}
	x = srv_op_for_call(s->runner, &dry_run_type, call);
	if (x == NULL)
		return;
	x->s   = s;
	x->req = rpc_message_copy(msg);
	srv_op_start(&x->op);
}
