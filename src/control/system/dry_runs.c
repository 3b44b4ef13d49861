/* Each plan is put together in an arena, and the caller gets a copy. */
#include "control/system/dry_runs.h"

#include <daos_control/pool.h>

#include "admin/reports.pb-c.h"
#include "common/foreign_phrases.h"
#include "common/hostlist.h"
#include "common/name_list.h"
#include "control/dry_run.h"
#include "control/health/health_collect.h"
#include "control/request.h"
#include "control/server_version.h"
#include "control/system/exclude.h"
#include "health/pool_usage.h"
#include "maintenance/drain.h"

static uint32_t *
list_ranks(struct ctl_arena *a, const struct rank_set *ranks, size_t *ret_n)
{
	uint32_t *v = ctl_arena_alloc(a, rank_set_count(ranks), sizeof(*v));
	size_t    n = 0;

	for (uint64_t rank = 0; v != NULL && rank_set_next(ranks, &rank); rank++)
		v[n++] = (uint32_t)rank;
	*ret_n = n;
	return v;
}

static int
local_error(struct daosctl_error *e, int r)
{
	return r < 0 ? ctl_error_set(e, r, "%s", strerror(-r)) : 0;
}

/* ---- drain ---- */

struct drain {
	bool                        waits;
	bool                        is_checked; /* by the leader */
	struct daosctl_pool_results results;    /* of that check */
	struct rank_set             ranks;
	struct ctl_arena           *memory;
	Health__SystemFacts        *facts;
};

static void
drain_fini(struct drain *x)
{
	daosctl_pool_results_fini(&x->results);
	rank_set_fini(&x->ranks);
	(void)ctl_arena_free(x->memory);
}

static int
ask_leader(struct daosctl *c, struct daosctl_rank_filter filter, struct drain *x,
	   struct daosctl_error *e)
{
	const struct daosctl_system_drain_req req = {.filter = filter};
	int                                   r;

	ctl_dry_run_begin(c);
	r             = ctl_dry_run_end(c, daosctl_system_drain(c, &req, &x->results, e));
	x->is_checked = ctl_dry_run_was_checked(c);
	return r != 0 && x->waits && strstr(e->text, FOREIGN_NO_POOL_RANKS) != NULL ? 0 : r;
}

/* What a leader without the dry run would refuse before it asks a pool. */
static int
check_as_leader(const Health__SystemFacts *facts, const struct rank_set *ranks,
		struct daosctl_error *e)
{
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (rank_set_has(ranks, facts->ranks[i]->rank) &&
		    str_eq(facts->ranks[i]->state, "adminexcluded"))
			return ctl_error_set(e, -EINVAL,
					     "rank %u is administratively excluded; " MARK_FIX
					     "leave it out",
					     facts->ranks[i]->rank);
	if (facts->checker_enabled && facts->n_pools > 0)
		return ctl_error_set(e, -EBUSY,
				     "the system checker is enabled; " MARK_FIX
				     "when its work is done: " CMD("dmg check disable"));
	return 0;
}

static int
add_drained_pools(struct ctl_arena *a, const Health__SystemFacts *facts,
		  const struct rank_set *ranks, Admin__DrainDryRun *plan)
{
	_cleanup_(rank_set_fini) struct rank_set used = RANK_SET_INIT;
	Admin__DrainedPool *rows = ctl_arena_alloc(a, facts->n_pools, sizeof(*rows));

	plan->pools = ctl_arena_alloc(a, facts->n_pools, sizeof(Admin__DrainedPool *));
	for (size_t i = 0; rows != NULL && plan->pools != NULL && i < facts->n_pools; i++) {
		const Health__Pool *pool = facts->pools[i];
		int                 r;

		if (pool->status == NULL || str_eq(pool->state, "Destroying"))
			continue;
		r = health_used_among(pool->status, ranks, &used);
		if (r < 0)
			return r;
		if (rank_set_empty(&used))
			continue;
		admin__drained_pool__init(&rows[i]);
		rows[i].id                   = str_empty(pool->label) ? pool->uuid : pool->label;
		rows[i].ranks                = list_ranks(a, &used, &rows[i].n_ranks);
		plan->pools[plan->n_pools++] = &rows[i];
	}
	return ctl_arena_error(a);
}

static int
compare_pools(const void *a, const void *b)
{
	return strcmp((*(Admin__DrainedPool *const *)a)->id, (*(Admin__DrainedPool *const *)b)->id);
}

/* The plan borrows the texts of the report. */
static int
add_problems(struct ctl_arena *a, const struct health_report *report, Admin__DrainDryRun *plan)
{
	size_t               n    = report->problems.n;
	Admin__DrainProblem *rows = ctl_arena_alloc(a, n, sizeof(*rows));

	plan->problems = ctl_arena_alloc(a, n, sizeof(Admin__DrainProblem *));
	for (size_t i = 0; rows != NULL && plan->problems != NULL && i < n; i++) {
		admin__drain_problem__init(&rows[i]);
		rows[i].pool                       = report->problems.v[i].pool;
		rows[i].ranks                      = report->problems.v[i].ranks;
		rows[i].summary                    = report->problems.v[i].summary;
		plan->problems[plan->n_problems++] = &rows[i];
	}
	return ctl_arena_error(a);
}

static int
make_drain_plan(struct drain *x, ProtobufCMessage **ret, struct daosctl_error *e)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	Admin__DrainDryRun                                 plan   = ADMIN__DRAIN_DRY_RUN__INIT;
	int                                                r;

	plan.dry_run = true;
	plan.ranks   = list_ranks(x->memory, &x->ranks, &plan.n_ranks);

	r = add_drained_pools(x->memory, x->facts, &x->ranks, &plan)
		?: health_judge_drain(x->facts, &x->ranks, &report)
		?: add_problems(x->memory, &report, &plan);
	if (r < 0)
		return local_error(e, r);
	if (!x->is_checked && !x->waits && plan.n_pools == 0 && plan.n_problems == 0)
		return ctl_error_set(
		    e, -ENOENT, FOREIGN_NO_POOL_RANKS ": " MARK_REASON "no pool uses these ranks");
	if (plan.n_pools > 1)
		qsort(plan.pools, plan.n_pools, sizeof(Admin__DrainedPool *), compare_pools);
	return local_error(e, ctl_take_reply(&plan.base, ret));
}

/* The leader's reason for the pool; NULL: it has none. */
static const char *
leader_refusal(const struct drain *x, const char *pool)
{
	for (size_t i = 0; i < x->results.n; i++)
		if (x->results.v[i].errored && str_eq(x->results.v[i].pool, pool))
			return x->results.v[i].msg;
	return NULL;
}

static int
check_pools(const struct drain *x, struct daosctl_error *e)
{
	_cleanup_(name_list_fini) struct name_list failing = {0};
	_cleanup_(strbuf_fini) struct strbuf       names   = STRBUF_INIT;
	const char                                *first   = NULL;

	for (size_t i = 0; i < x->facts->n_pools; i++) {
		const Health__Pool *pool = x->facts->pools[i];
		const char         *id   = str_empty(pool->label) ? pool->uuid : pool->label;
		const char *why = leader_refusal(x, id) ?: health_drain_refusal(pool, &x->ranks);

		if (why != NULL)
			name_list_add(&failing, id);
		first = first ?: why;
	}
	if (first == NULL)
		return 0;
	name_list_write(&failing, NULL, &names);
	return ctl_error_set(e, -EREMOTEIO, "pool%s %s would not be drained; " MARK_REASON "%s%s",
			     failing.n == 1 ? "" : "s", strbuf_str(&names),
			     failing.n == 1 ? "" : "for example: ", first);
}

int
ctl_drain_plan(struct daosctl *c, struct daosctl_rank_filter filter, bool waits,
	       ProtobufCMessage **ret, struct daosctl_error *e)
{
	_cleanup_(drain_fini) struct drain x          = {.waits = waits};
	struct ctl_collection              collection = {
			 .context = c, .refresh = true, .patient = true, .ranks = &x.ranks};
	int r = ask_leader(c, filter, &x, e) ?: ctl_select_ranks(c, filter, &x.ranks, e);

	if (r != 0)
		return r;
	if (ctl_daos26_refuse_change(c, e) < 0)
		return -EREMOTEIO;
	r                 = ctl_arena_new(&x.memory);
	collection.memory = x.memory;
	r                 = r ?: ctl_collect_facts(&collection, &x.facts);
	if (r != 0)
		return local_error(e, r);
	if (!x.facts->has_database)
		return ctl_error_set(e, -EHOSTUNREACH,
				     "the system database cannot be read; " MARK_FIX
				     "find the cause: " CMD("dmg system health"));
	r = x.is_checked ? 0 : check_as_leader(x.facts, &x.ranks, e);
	return r ?: make_drain_plan(&x, ret, e) ?: check_pools(&x, e);
}

/* ---- erase ---- */

static int
add_members(struct ctl_arena *a, const struct daosctl_system_query_resp *system,
	    Admin__EraseDryRun *plan)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	struct hostset                          *hosts = NULL;
	int                                      r     = hostset_new(&hosts);

	for (size_t i = 0; r == 0 && i < system->n_members; i++)
		r = rank_set_add(&ranks, system->members[i].rank)
			?: hostset_insert(hosts, system->members[i].addr, NULL);
	if (r == 0) {
		plan->ranks = list_ranks(a, &ranks, &plan->n_ranks);
		plan->hosts = ctl_readonly(ctl_arena_take(a, hostset_text(hosts)));
	}
	(void)hostset_free(hosts);
	return r ?: ctl_arena_error(a);
}

static int
make_erase_plan(const struct daosctl_system_query_resp *system,
		const struct daosctl_pool_list *pools, ProtobufCMessage **ret)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *a    = NULL;
	Admin__EraseDryRun                           plan = ADMIN__ERASE_DRY_RUN__INIT;
	Admin__ErasedPool                           *rows;
	int                                          r = ctl_arena_new(&a);

	if (r != 0)
		return r;
	rows         = ctl_arena_alloc(a, pools->n, sizeof(*rows));
	plan.pools   = ctl_arena_alloc(a, pools->n, sizeof(Admin__ErasedPool *));
	plan.dry_run = true;
	for (size_t i = 0; rows != NULL && plan.pools != NULL && i < pools->n; i++) {
		admin__erased_pool__init(&rows[i]);
		rows[i].uuid               = ctl_readonly(pools->v[i].uuid);
		rows[i].label              = ctl_readonly(pools->v[i].label);
		plan.pools[plan.n_pools++] = &rows[i];
	}
	return add_members(a, system, &plan) ?: ctl_take_reply(&plan.base, ret);
}

int
ctl_erase_plan(struct daosctl *c, ProtobufCMessage **ret, struct daosctl_error *e)
{
	struct daosctl_system_query_resp system;
	struct daosctl_pool_list         pools;
	int r = daosctl_system_query(c, &(struct daosctl_system_query_req){0}, &system, e);

	if (r != 0)
		return r;
	r = daosctl_pool_list(c, false, &pools, e);
	if (r == 0) {
		r = local_error(e, make_erase_plan(&system, &pools, ret));
		daosctl_pool_list_fini(&pools);
	}
	daosctl_system_query_resp_fini(&system);
	return r;
}
