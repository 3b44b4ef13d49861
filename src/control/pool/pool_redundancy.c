/* Collects what the rules of health/default_class.h need, for single commands. */
#include "control/pool/pool_redundancy.h"

#include "control/health/health_collect.h"
#include "control/health/overview.h"
#include "control/system/exclude.h"
#include "health/default_class.h"
#include "health/pool_usage.h"
#include "health/rank_sets.h"

/* ---- a query ---- */

static int
read_rd_fac(struct daosctl *c, const char *uuid, uint32_t *ret)
{
	struct daosctl_pool_props props;
	int                       r = daosctl_pool_get_props(c, uuid, "rd_fac", &props, NULL);

	if (r != 0)
		return r;
	if (props.n == 1 && props.v[0].type == DAOSCTL_PROP_NUMBER)
		*ret = (uint32_t)props.v[0].number;
	else
		r = -ENODATA;
	daosctl_pool_props_fini(&props);
	return r;
}

/* The facts give the fault domains. What they say about the pool may be older than the query. */
static int
judge(struct daosctl *c, const struct daosctl_pool *p, uint32_t rd_fac,
      struct health_class_shortage *ret)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	struct ctl_collection x     = {.context = c, .brief = true, .hosts_only = true};
	Mgmt__PoolQueryResp   map   = MGMT__POOL_QUERY_RESP__INIT;
	Health__Pool          pool  = HEALTH__POOL__INIT;
	Health__SystemFacts  *facts = NULL;
	Health__PoolStatus    status;
	int                   r = ctl_arena_new(&memory);

	x.memory = memory;
	r        = r ?: ctl_collect_facts(&x, &facts);
	if (r != 0 || !facts->has_database)
		return r ?: -ENODATA;
	map.total_targets    = p->total_targets;
	map.disabled_targets = p->disabled_targets;
	map.enabled_ranks    = ctl_readonly(p->enabled_ranks ?: "");
	map.disabled_ranks   = ctl_readonly(p->disabled_ranks ?: "");
	status               = health_status_of_query(&map);
	status.has_rd_fac    = true;
	status.rd_fac        = rd_fac;
	pool.uuid            = ctl_readonly(p->uuid);
	pool.status          = &status;
	return health_judge_default_class(facts, &pool, ret);
}

static void
describe(struct daosctl *c, const struct daosctl_pool *pool, struct strbuf *out)
{
	const struct daosctl_pool_query_req req = {
	    .pool = pool->uuid, .health_only = true, .enabled_ranks = true, .no_self_heal = true};
	struct daosctl_pool          with_ranks;
	struct health_class_shortage s;
	uint32_t                     rd_fac;

	if (!ctl_server_may_have_facts(c) || read_rd_fac(c, pool->uuid, &rd_fac) != 0 ||
	    rd_fac == 0 || daosctl_pool_query(c, &req, &with_ranks, NULL) != 0)
		return;
	if (judge(c, &with_ranks, rd_fac, &s) > 0)
		strbuf_addf(out,
			    "the pool has only %zu of the %zu fault domains that its default class "
			    "%s needs; files of that class may not survive another failure",
			    s.remaining, s.class.width, s.class.name);
	daosctl_pool_fini(&with_ranks);
}

void
ctl_warn_of_reduced_redundancy(struct daosctl *c, const struct daosctl_pool *pool,
			       uint64_t limit_ms, struct strbuf *out)
{
	uint64_t timeout_ms = c->timeout_ms;

	daosctl_set_timeout(c, limit_ms);
	describe(c, pool, out);
	daosctl_set_timeout(c, timeout_ms);
}

/* ---- a drain ---- */

static int
note_drain(struct daosctl *c, const char *pool, struct daosctl_rank_filter filter,
	   struct strbuf *out)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory = NULL;
	_cleanup_(rank_set_fini) struct rank_set     ranks  = RANK_SET_INIT;
	struct ctl_collection x = {.context = c, .brief = true, .at_once = true, .ranks = &ranks};
	Health__SystemFacts  *facts = NULL;
	struct daosctl_error  unused;
	int                   r = daosctl_load_hosts(c, &unused) ?: ctl_arena_new(&memory);

	x.memory = memory;
	if (r == 0 && !ctl_server_may_have_facts(c))
		return -ENOTSUP;
	if (r == 0)
		r = str_empty(filter.hosts) ? rank_set_parse(&ranks, filter.ranks ?: "", NULL)
					    : ctl_select_ranks(c, filter, &ranks, &unused);
	if (r == 0)
		r = ctl_collect_facts(&x, &facts);
	return r ?: health_note_drained_classes(facts, pool, &ranks, 1, out);
}

void
ctl_warn_of_drained_classes(struct daosctl *c, const char *pool, struct daosctl_rank_filter filter,
			    uint64_t limit_ms, struct strbuf *out)
{
	uint64_t timeout_ms = c->timeout_ms;

	daosctl_set_timeout(c, limit_ms);
	(void)note_drain(c, pool, filter, out); /* the drain itself reports what is wrong */
	daosctl_set_timeout(c, timeout_ms);
}

/* ---- a new pool ---- */

static const char *
domain_of_member(uint32_t index, const void *arg)
{
	return ((const Plan__PoolPlan *)arg)->members[index]->fault_domain;
}

void
ctl_warn_of_planned_drains(const Plan__PoolPlan *plan, struct strbuf *out)
{
	struct rank_range indexes = {0, (uint32_t)plan->n_members - 1};
	struct health_class class;
	size_t n;

	if (plan->single_copy) {
		strbuf_add(out, "the pool could never be drained once it has values, because the "
				"embedded engine cannot move them");
		return;
	}
	if (plan->n_members == 0 || health_count_domains(&(struct rank_set){&indexes, 1, 1},
							 domain_of_member, plan, &n) < 0)
		return;
	class = health_default_class(plan->rd_fac, n);
	if (n <= (size_t)plan->rd_fac + 1)
		strbuf_addf(
		    out,
		    "the pool could never be drained unless it is extended: it has %zu fault "
		    "domain%s, and a drain with rd_fac:%u needs %zu",
		    n, n == 1 ? "" : "s", plan->rd_fac, (size_t)plan->rd_fac + 2);
	else if (n <= class.width)
		strbuf_addf(
		    out,
		    "the pool could never be drained without a loss of redundancy, unless it "
		    "is extended: its default class %s needs all its %zu fault domains",
		    class.name, n);
}
