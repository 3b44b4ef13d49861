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
#include "server/space/space.h"

#define PROP_LABEL  1
#define PROP_RD_FAC 11
#define PROP_SVC_RF 19

#define SVC_RF_DEFAULT 2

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
	return srv_space_step_ask_targets(s->space, op);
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

/* As srv_pool_size() divides it, which refuses sizes that make no sense. */
static double
shard_bytes(const struct srv_pools *s, const Mgmt__PoolCreateReq *req, size_t tier, size_t n_ranks)
{
	double ratio = tier == 0;

	if (tier < req->n_tier_bytes)
		return (double)req->tier_bytes[tier];
	if (size_env(s->cfg).has_bdevs && tier < req->n_tier_ratio)
		ratio = req->tier_ratio[tier];
	return ratio > 0 && ratio <= 1 ? (double)req->total_bytes * ratio / (double)n_ranks : 0;
}

static bool has_embedded_engine(const struct srv_pools *s);

static uint64_t
number_of(const Mgmt__PoolCreateReq *req, uint32_t property, uint64_t otherwise)
{
	const Mgmt__PoolProperty *p = find_property(req, property);

	return p != NULL && p->value_case == MGMT__POOL_PROPERTY__VALUE_NUMVAL ? p->numval
									       : otherwise;
}

/* A lack of space must not lower the default rd_fac in silence, so that counts as if it were given. */
static struct srv_space_request
space_request_of(const struct srv_pools *s, const Mgmt__PoolCreateReq *req, size_t n_ranks)
{
	bool     is_embedded = has_embedded_engine(s);
	uint64_t rd_fac      = number_of(req, PROP_RD_FAC, is_embedded ? 0 : POOL_RD_FAC_DEFAULT);
	uint64_t svc_rf      = number_of(
            req, PROP_SVC_RF, req->num_svc_reps > 0 ? (req->num_svc_reps - 1) / 2 : SVC_RF_DEFAULT);
	struct srv_space_request wanted = {
	    .shard       = {.mem_ratio   = req->mem_ratio,
			    .has_replica = !is_embedded && n_ranks / 2 <= svc_rf},
	    .n_ranks     = n_ranks,
	    .n_domains   = (size_t)MIN(rd_fac, UINT32_MAX) + 1,
	    .total_bytes = req->total_bytes};

	for (size_t t = 0; t < SYS_POOL_TIERS; t++)
		wanted.shard.bytes[t] = shard_bytes(s, req, t, n_ranks);
	return wanted;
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
	struct srv_space_request wanted;
	uint32_t                *ranks; /* NULL: none */
	struct rank_set          among;
	struct srv_choice_merit  merit;
};

static void
selection_fini(struct selection *best)
{
	free(best->ranks);
	rank_set_fini(&best->among);
}

static int
select_among(struct srv_pools *s, const struct rank_set *candidates, struct selection *best)
{
	_cleanup_(srv_rank_choice_fini) struct srv_rank_choice choice = {0};
	_cleanup_(srv_space_view_fini) struct srv_space_view   view   = {0};
	_cleanup_(freep) uint32_t                             *ranks  = NULL;
	struct srv_choice_merit                                merit;
	int                                                    r;

	if (rank_set_count(candidates) < best->wanted.n_ranks)
		return 0;
	ranks = calloc(best->wanted.n_ranks, sizeof(*ranks));
	r     = ranks != NULL ? count_pools(s, candidates, &choice) : -ENOMEM;
	r     = r ?: srv_space_get_view(s->space, srv_db_get(s->database), candidates, &view);
	if (r < 0)
		return r;
	merit = srv_space_choose(&view, &best->wanted, &choice, &s->refusals, ranks);
	if (best->ranks != NULL && !srv_choice_is_better(merit, best->merit))
		return 0;
	free(best->ranks);
	best->ranks = TAKE_PTR(ranks);
	best->merit = merit;
	rank_set_fini(&best->among);
	return rank_set_copy(&best->among, candidates);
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
		   ?: srv_space_list_targets(s->space, srv_db_get(s->database), list, n, out);
}

/* Where the numbers of targets differ, a rank with an unknown one is the last resort. */
static int
select_ranks(struct srv_pools *s, const struct rank_set *usable, struct selection *best,
	     struct fault *f)
{
	_cleanup_(health_target_counts_fini) struct health_target_counts counts = {0};
	int r = list_targets(s, usable, &counts);

	if (r < 0)
		return r;
	if (health_targets_are_mixed(&counts))
		r = select_by_targets(s, &counts, false, best);
	else
		r = select_among(s, usable, best);
	if (r == 0 && best->ranks == NULL)
		r = select_by_targets(s, &counts, true, best);
	if (r == 0 && best->ranks == NULL) /* no number has enough ranks */
		r = health_targets_check_creation(&counts, f);
	return r;
}

static int
choose_some_ranks(struct srv_pools *s, const struct rank_set *usable, Mgmt__PoolCreateReq *req,
		  bool *ret_is_chosen, struct fault *f)
{
	_cleanup_(selection_fini) struct selection best = {
	    .wanted = space_request_of(s, req, req->num_ranks)};
	int r = select_ranks(s, usable, &best, f);

	if (r < 0 || best.ranks == NULL)
		return r;
	*ret_is_chosen = true;
	return srv_set_ranks(&req->ranks, &req->n_ranks, best.ranks, best.wanted.n_ranks);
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

int
srv_pool_complete_request(struct srv_pools *s, Mgmt__PoolCreateReq *req, bool *ret_is_chosen,
			  struct fault *f)
{
	_cleanup_(health_target_counts_fini) struct health_target_counts counts = {0};
	struct srv_size_env                                              env    = size_env(s->cfg);
	int                                                              r;

	r = add_system_properties(s, req)
		?: srv_pool_check_scrubbing(s, req->properties, req->n_properties, f);
	if (r < 0)
		return r;
	r = choose_ranks(s, req, ret_is_chosen, f);
	if (r < 0)
		return r;
	r = srv_space_list_targets(s->space, srv_db_get(s->database), req->ranks, req->n_ranks,
				   &counts)
		?: health_targets_check_creation(&counts, f);
	if (r < 0)
		return r;
	/* An engine aborts if its share for a target is too small (DEFECT_SMALL_SHARE). */
	env.targets = health_targets_next(&counts, 0) ?: env.targets;
	free(TAKE_PTR(req->fault_domains));
	req->n_fault_domains = 0;
	r = sys_domain_compress(sys_db_domains(srv_db_get(s->database)), req->ranks, req->n_ranks,
				&req->fault_domains, &req->n_fault_domains, f);
	if (r < 0)
		return r;
	return srv_pool_size(&env, req, f);
}

/* ---- free space ---- */

/* Empty if the request is refused for its ranks, which a later step reports. */
static int
find_candidates(const struct srv_pools *s, const Mgmt__PoolCreateReq *req, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set usable = RANK_SET_INIT;
	int r = find_usable_ranks(s, &usable, &(struct fault)FAULT_INIT);

	if (r < 0)
		return r == -ENOMEM ? r : 0;
	if (req->n_ranks == 0)
		return req->num_ranks <= rank_set_count(&usable) ? rank_set_copy(ret, &usable) : 0;
	for (size_t i = 0; i < req->n_ranks; i++)
		if (!rank_set_has(&usable, req->ranks[i]))
			return 0;
	return rank_set_add_array(ret, req->ranks, req->n_ranks);
}

static bool
leaves_ranks_to_leader(const Mgmt__PoolCreateReq *req)
{
	return req->n_ranks == 0 && req->num_ranks > 0;
}

/*
 * An old figure alone must neither refuse a pool, nor cost it a fault domain, nor pass a dry run. So
 * the hosts of such ranks are asked again.
 */
static int
renew_space(struct srv_pools *s, struct srv_op *op, const struct rank_set *candidates,
	    const struct selection *best, const struct srv_space_check *check)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view view  = {0};
	_cleanup_(rank_set_fini) struct rank_set             ranks = RANK_SET_INIT;
	int                                                  r     = 0;

	if (check->is_dry_run)
		r = rank_set_add_array(&ranks, best->ranks, best->wanted.n_ranks);
	if (r == 0 && (best->merit.fit != SRV_FIT_YES || best->merit.is_narrowed))
		r = srv_space_get_view(s->space, op->db, candidates, &view);
	vec_foreach (&view.rows, row)
		if (r == 0 && srv_space_row_fit(row, &best->wanted.shard) != SRV_FIT_YES)
			r = rank_set_add(&ranks, row->rank);
	return r ?: srv_space_step_ask(s->space, op, &ranks, check->epoch, true);
}

static int
judge_space(struct srv_pools *s, const struct selection *best, struct srv_space_check *check)
{
	_cleanup_(srv_space_view_fini) struct srv_space_view view     = {0};
	_cleanup_(rank_set_fini) struct rank_set             chosen   = RANK_SET_INIT;
	size_t                                               n_shared = 0;
	int r = rank_set_add_array(&chosen, best->ranks, best->wanted.n_ranks);

	check->fit = best->merit.fit;
	if (check->fit == SRV_FIT_YES && !check->is_dry_run)
		return r;
	r = r ?: srv_space_get_view(s->space, srv_db_get(s->database), &best->among, &view);
	check->is_known = true;
	vec_foreach (&view.rows, row)
		n_shared += row->space != NULL && row->space->scm_is_shared &&
			    rank_set_has(&chosen, row->rank);
	vec_foreach (&view.rows, row) {
		if (r < 0 || !rank_set_has(&chosen, row->rank))
			continue;
		check->is_known &= row->space != NULL;
		if (!srv_space_row_is_safe(row, &best->wanted.shard, n_shared))
			r = vec_push(&check->doubtful, row->rank);
	}
	r = r ?: srv_space_explain(&view, &best->wanted, &chosen, &check->reason);
	return r ?: strbuf_error(&check->reason);
}

/* Makes the choice that srv_pool_complete_request() will make. */
static int
check_space(struct srv_pools *s, struct srv_op *op, const Mgmt__PoolCreateReq *req,
	    const struct rank_set *candidates, struct srv_space_check *check)
{
	size_t n_ranks = leaves_ranks_to_leader(req) ? req->num_ranks : rank_set_count(candidates);
	_cleanup_(selection_fini) struct selection best = {.wanted =
							       space_request_of(s, req, n_ranks)};
	int r = select_ranks(s, candidates, &best, &(struct fault)FAULT_INIT);

	if (r == -ENOMEM)
		return r;
	if (best.ranks == NULL)
		return SRV_STEP_NEXT;
	return renew_space(s, op, candidates, &best, check) ?: judge_space(s, &best, check);
}

int
srv_pool_step_ask_ranks(struct srv_pools *s, struct srv_op *op, const Mgmt__PoolCreateReq *req,
			struct srv_space_check *check)
{
	_cleanup_(rank_set_fini) struct rank_set candidates = RANK_SET_INIT;
	int                                      r          = 0;

	check->epoch = check->epoch ?: srv_space_epoch(s->space);
	if (check->is_dry_run || leaves_ranks_to_leader(req))
		r = find_candidates(s, req, &candidates);
	/* Each of these returns 0 only if it need not wait. */
	r = r ?: srv_space_step_ask(s->space, op, &candidates, check->epoch, false);
	r = r ?: srv_pool_step_ask_targets(s, op);
	if (r != 0 || rank_set_empty(&candidates))
		return r;
	return check_space(s, op, req, &candidates, check);
}

void
srv_space_check_fini(struct srv_space_check *check)
{
	vec_fini(&check->doubtful);
	strbuf_fini(&check->reason);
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

static int
check_rd_fac(const Mgmt__PoolCreateReq *req, struct fault *f)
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

	if (check_rd_fac(req, &f) < 0) {
		srv_error_status(-EINVAL, &f, failed);
		return -EREMOTEIO;
	}
	if ((req->fault_domains[0] & SYS_DOMAIN_HAS_PERFORMANCE_LEVELS) == 0)
		return 0;
	if (find_property(req, PROP_RD_FAC) != NULL || has_embedded_engine(s))
		return 0;
	(void)snprintf(value, sizeof(value), "%u", resulting_rd_fac(req, false));
	return add_property(req, pool_prop_by_number(PROP_RD_FAC), value);
}

/* ---- PoolCreatePlan ---- */

/* req is complete, so its ranks are members. */
static int
reply_with_plan(const struct srv_pools *s, struct srv_op *op, const Mgmt__PoolCreateReq *req,
		const struct srv_space_check *space)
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

	plan.space = space->is_known ? TEXT("enough") : TEXT("unchecked");
	if (space->doubtful.n > 0)
		plan.space = TEXT("uncertain");
	plan.uncertain_ranks   = space->doubtful.v;
	plan.n_uncertain_ranks = space->doubtful.n;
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
		?: srv_pool_complete_request(s, req, &is_chosen, &f)
		?: check_rd_fac(req, &f);
	if (r < 0)
		srv_error_status(r, &f, failed);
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

	struct srv_space_check space;
};

static int
dry_run_ask_ranks(void *arg)
{
	struct dry_run *x = arg;

	return x->req != NULL ? srv_pool_step_ask_ranks(x->s, &x->op, x->req, &x->space) : -ENOMEM;
}

static int
dry_run_reply(void *arg)
{
	struct dry_run *x = arg;
	int             r = make_plan(x->s, x->req, &x->op.status);

	if (r < 0)
		return r;
	if (x->space.fit == SRV_FIT_NO)
		return srv_op_fail_daos(&x->op, -DER_NOSPACE, strbuf_str(&x->space.reason));
	return reply_with_plan(x->s, &x->op, x->req, &x->space);
}

static const struct srv_step dry_run_steps[] = {
    {"learn the ranks' targets and space", SRV_NEEDS_LEADER | SRV_NEEDS_CALLER,
     .start = dry_run_ask_ranks, .done = srv_space_step_ask_done},
    {"reply", SRV_NEEDS_LEADER, .start = dry_run_reply},
};

static void
dry_run_fini(void *arg)
{
	struct dry_run *x = arg;

	mgmt__pool_create_req__free_unpacked(x->req, NULL);
	srv_space_check_fini(&x->space);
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
	x->s                = s;
	x->req              = rpc_message_copy(msg);
	x->space.is_dry_run = true;
	srv_op_start(&x->op);
}
