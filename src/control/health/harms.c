/* Gets the facts that the leader has at hand, selects the ranks, and lets src/health judge. */
#include "control/health/harms.h"

#include "common/escape.h"
#include "common/hostlist.h"
#include "control/health/health_collect.h"
#include "health/closed_containers.h"
#include "maintenance/drain.h"
#include "maintenance/exclusion.h"
#include "maintenance/planned.h"

#define LIMIT_MS 2000 /* only a server that hangs uses it up */

void
ctl_harms_fini(struct ctl_harms *h)
{
	strbuf_fini(&h->lines);
	strbuf_fini(&h->doubts);
	free(h->ranks);
	free(h->hosts);
}

/* ---- the ranks ---- */

/* The server resolves the hosts as it will for the change. */
static int
select_ranks(struct daosctl *c, struct daosctl_rank_filter filter, struct rank_set *ret)
{
	const struct daosctl_system_query_req req = {.filter = filter};
	struct daosctl_system_query_resp      resp;
	struct daosctl_error                  unused;
	int                                   r;

	if (str_empty(filter.hosts))
		return rank_set_parse(ret, filter.ranks ?: "", NULL);
	r = daosctl_system_query_states(c, &req, &resp, &unused);
	if (r != 0)
		return r;
	for (size_t i = 0; r == 0 && i < resp.n_members; i++)
		r = rank_set_add(ret, resp.members[i].rank);
	daosctl_system_query_resp_fini(&resp);
	return r;
}

/* Without a running engine, no pool excludes anything. */
static int
select_stopping(struct daosctl *c, const Health__SystemFacts *facts,
		struct daosctl_rank_filter filter, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set named     = RANK_SET_INIT;
	bool                                     any_stays = false;
	int                                      r         = select_ranks(c, filter, &named);

	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++) {
		if (!str_eq(facts->ranks[i]->state, "joined"))
			continue;
		if (rank_set_has(&named, facts->ranks[i]->rank))
			r = rank_set_add(ret, facts->ranks[i]->rank);
		else
			any_stays = true;
	}
	if (!any_stays)
		rank_set_fini(ret);
	return r;
}

/* The ranks that lose the protection of their maintenance while they are down. */
static int
select_released(const struct ctl_collection *x, const Health__SystemFacts *facts, const char *hosts,
		struct rank_set *ret)
{
	struct daosctl_error unused;
	bool                *chosen = NULL;
	int r = ctl_select_hosts(x->context, x->memory, hosts, facts, &chosen, &unused);

	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++) {
		const Health__Rank *rank = facts->ranks[i];

		if (chosen[rank->host] && health_host_reservation(facts, rank->host) != NULL &&
		    !str_eq(rank->state, "joined"))
			r = rank_set_add(ret, rank->rank);
	}
	return r;
}

static int
name_ranks(const Health__SystemFacts *facts, const struct rank_set *ranks, struct ctl_harms *out)
{
	struct hostset *hosts = NULL;
	int             r     = hostset_new(&hosts);

	for (size_t i = 0; r == 0 && i < facts->n_ranks; i++)
		if (rank_set_has(ranks, facts->ranks[i]->rank))
			r = hostset_insert(hosts, facts->hosts[facts->ranks[i]->host]->address,
					   NULL);
	out->ranks = rank_set_text(ranks);
	out->hosts = r == 0 ? hostset_text(hosts) : NULL;
	(void)hostset_free(hosts);
	return out->ranks != NULL && out->hosts != NULL ? 0 : -ENOMEM;
}

/* ---- the verdict ---- */

/* The drain itself reports a pool that does not answer. */
static int
judge_drain(const Health__SystemFacts *facts, const struct rank_set *ranks, struct strbuf *out)
{
	_cleanup_(health_report_fini) struct health_report report = {0};
	int r = health_drain_harms(facts, ranks, &report);

	vec_foreach (&report.problems, p) {
		if (str_eq(p->id, "STOP_UNKNOWN"))
			continue;
		escape_addf(out, "pool %s", p->pool);
		if (!str_empty(p->ranks))
			escape_addf(out, " (ranks %s)", p->ranks);
		escape_addf(out, ": %s\n", p->summary);
	}
	return r;
}

static int
judge(const Health__SystemFacts *facts, const struct ctl_harm_query *q,
      const struct rank_set *ranks, struct ctl_harms *out)
{
	int r;

	switch (q->change) {
	case CTL_CHANGE_STOP:
	case CTL_CHANGE_FORCED_EXIT:
		return health_failure_harms(facts, ranks, &out->lines);
	case CTL_CHANGE_POOL_EXCLUSION:
		return health_pool_exclusion_harms(facts, q->pool, ranks, &out->lines);
	case CTL_CHANGE_DRAIN:
		return judge_drain(facts, ranks, &out->lines);
	case CTL_CHANGE_REINTEGRATION:
		break;
	}
	r = health_erasure_doubts(facts, HEALTH_BY_REINTEGRATION, q->pool, ranks, "\n",
				  &out->doubts);
	if (out->doubts.len > 0)
		strbuf_add(&out->doubts, "\n");
	return r ?: health_reintegration_losses(facts, q->pool, ranks, &out->lines);
}

static bool
has_timed_out(const Health__SystemFacts *facts)
{
	for (size_t i = 0; facts->no_answer && i < facts->n_hosts; i++)
		if (facts->hosts[i]->failure == HEALTH__HOST__FAILURE__TIMED_OUT)
			return true;
	return false;
}

static int
find_harms(struct ctl_collection *x, const struct ctl_harm_query *q, struct ctl_harms *out)
{
	_cleanup_(rank_set_fini) struct rank_set ranks = RANK_SET_INIT;
	Health__SystemFacts                     *facts = NULL;
	int                                      r     = ctl_collect_facts(x, &facts);

	if (r != 0)
		return r;
	out->is_unchecked = has_timed_out(facts);
	if (!facts->has_database)
		return 0;
	for (size_t i = 0; i < facts->n_ranks; i++)
		if (facts->ranks[i]->host >= facts->n_hosts)
			return -EBADMSG;
	for (size_t i = 0; i < facts->n_pools; i++)
		out->cannot_drain |=
		    facts->pools[i]->status != NULL && facts->pools[i]->status->single_copy;
	if (q->change == CTL_CHANGE_STOP)
		r = select_stopping(x->context, facts, q->filter, &ranks);
	else if (q->change == CTL_CHANGE_FORCED_EXIT)
		r = select_released(x, facts, q->filter.hosts, &ranks);
	else
		r = select_ranks(x->context, q->filter, &ranks);
	if (r != 0 || rank_set_empty(&ranks))
		return r;
	return name_ranks(facts, &ranks, out) ?: judge(facts, q, &ranks, out);
}

void
ctl_find_harms(struct daosctl *c, const struct ctl_harm_query *query, struct ctl_harms *out)
{
	_cleanup_(ctl_arena_freep) struct ctl_arena *memory     = NULL;
	uint64_t                                     timeout_ms = c->timeout_ms;
	struct daosctl_error                         unused;
	int r = daosctl_load_hosts(c, &unused) ?: ctl_arena_new(&memory);

	if (r != 0)
		return;
	daosctl_set_timeout(c, LIMIT_MS);
	r = find_harms(
	    &(struct ctl_collection){
		.context = c, .memory = memory, .brief = true, .at_once = true},
	    query, out);
	daosctl_set_timeout(c, timeout_ms);
	if (r == -ENOTSUP && query->is_patient)
		r = find_harms(
		    &(struct ctl_collection){.context = c, .memory = memory, .refresh = true},
		    query, out);
	out->is_unchecked |= r == -ENOMEM || r == -EBADMSG;
}
