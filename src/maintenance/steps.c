/*
 * Plans steps in two stages, because health_may_stop() reads every pool and is too slow to ask about
 * each host. Counters of what each pool can spare propose a step. health_may_stop() then decides, and
 * a step that it refuses is halved. It judges all pools for the first step, which is the one that
 * begins. In the forecast of the others it leaves out the pools for which the counters are exact.
 */
#include "maintenance/steps.h"

#include <assert.h>
#include <limits.h>

#include "maintenance/stop_private.h"

/* Bounds the time if the rule refuses for a reason that no counter has. Later hosts then go alone. */
#define REFUSALS_MAX 64

#define POOLS_TRIED_FIRST 4

#define UNLIMITED INT_MAX
#define NO_DOMAIN SIZE_MAX

struct amount {
	int replicas, domains, targets;
};

/* A pool, or the management service, which has only replicas. */
struct budget {
	struct amount spare, taken; /* by the step that is being proposed */
	bool          is_exact;     /* see is_counted_exactly() */
	size_t        last_domain;  /* that it has taken; the hosts of a domain come in a row */
};

/* What a host has of a budget. */
struct share {
	uint32_t budget;
	uint16_t replicas, ranks;
};

struct host {
	size_t          index;                   /* in the facts */
	const char     *domain;                  /* NULL: it has no rank that counts */
	size_t          domain_number, rack_len; /* the rack is a prefix of the domain */
	bool            shares_domain, votes, is_pending;
	unsigned        replicas; /* of all pools */
	struct rank_set ranks;    /* that were asked for */
	VEC(struct share) shares;
};

struct rack {
	struct host **hosts;
	size_t        n, pending;
};

struct planner {
	struct health_run        run;
	struct health_step_rules rules;
	struct host             *hosts;   /* by index in the facts */
	struct budget           *budgets; /* by index of the pool; then the management service */
	int                     *targets_per_rank; /* likewise */
	bool                    *stop;             /* for health_may_stop() */
	VEC(struct host *) order;
	VEC(struct rack) racks;
	VEC(struct host *) step;
	VEC(Health__Pool *) inexact; /* their counters do not tell all */
	unsigned refusals;
};

static void
planner_fini(struct planner *p)
{
	for (size_t i = 0; p->hosts != NULL && i < p->run.facts->n_hosts; i++) {
		rank_set_fini(&p->hosts[i].ranks);
		vec_fini(&p->hosts[i].shares);
	}
	free(p->hosts);
	free(p->budgets);
	free(p->targets_per_rank);
	free(p->stop);
	vec_fini(&p->order);
	vec_fini(&p->racks);
	vec_fini(&p->step);
	vec_fini(&p->inexact);
}

/* ---- what can be spared ---- */

/* NULL without memory. The budgets must come in order. */
static struct share *
share_of(struct planner *p, struct host *h, size_t budget)
{
	if (h->shares.n == 0 || h->shares.v[h->shares.n - 1].budget != budget)
		health_note_error(&p->run, vec_push(&h->shares, (struct share){(uint32_t)budget}));
	return p->run.error == 0 ? &h->shares.v[h->shares.n - 1] : NULL;
}

static void
add_share(struct planner *p, uint32_t number, size_t budget, bool is_replica)
{
	const Health__Rank *rank  = health_find_rank(&p->run, number);
	struct host        *h     = rank != NULL ? &p->hosts[rank->host] : NULL;
	struct share       *share = h != NULL && h->is_pending ? share_of(p, h, budget) : NULL;

	if (share == NULL)
		return;
	share->ranks += !is_replica;
	share->replicas += is_replica;
	h->replicas += is_replica;
}

static int
beyond_majority(size_t n, size_t down)
{
	return (int)n - (int)down - (int)(n / 2 + 1);
}

static struct amount
spare_of(struct planner *p, const Health__Pool *pool, const struct health_pool_loss *loss)
{
	struct amount spare = {
	    beyond_majority(pool->n_service_ranks, rank_set_count(&loss->service_down)),
	    (int)loss->tolerated_domains - (int)loss->failed_domains, UNLIMITED};

	if (p->rules.purpose == HEALTH_FOR_DRAIN && pool->status != NULL)
		health_drain_room(&p->run, pool->status, &spare.domains, &spare.targets);
	if (p->rules.allow_unavailable && spare.replicas <= 0)
		spare.replicas = UNLIMITED;
	if (p->rules.allow_unavailable && spare.domains <= 0)
		spare.domains = UNLIMITED;
	return spare;
}

/* Whether nothing but its replicas, fault domains and space can speak against a step. */
static bool
is_counted_exactly(const Health__Pool *pool, const struct health_pool_loss *loss)
{
	const Health__PoolStatus *status = pool->status;

	if (status == NULL || !status->has_rd_fac || status->n_tiers == 0 || !status->excludes)
		return false;
	if (status->disabled_targets > 0 || status->degraded || status->self_heal_off ||
	    status->rebuild != HEALTH__POOL_STATUS__REBUILD__IDLE)
		return false;
	if (status->single_copy ||
	    status->reintegration != HEALTH__POOL_STATUS__REINTEGRATION__DATA_SYNC)
		return false;
	if (pool->history != NULL && pool->history->exceeded != NULL)
		return false;
	return rank_set_empty(&loss->down) && rank_set_empty(&loss->service_down);
}

static void
count_pool(struct planner *p, size_t index)
{
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss = {0};
	_cleanup_(rank_set_fini) struct rank_set                 used = RANK_SET_INIT;
	Health__Pool                                            *pool = p->run.facts->pools[index];

	if (!health_stop_judges(&(struct health_stop){0}, pool))
		return;
	health_pool_loss_init(&loss, &p->run, pool, NULL);
	p->budgets[index].spare    = spare_of(p, pool, &loss);
	p->budgets[index].is_exact = is_counted_exactly(pool, &loss);
	if (!p->budgets[index].is_exact)
		health_note_error(&p->run, vec_push(&p->inexact, pool));
	for (size_t i = 0; i < pool->n_service_ranks; i++)
		if (!rank_set_has(&loss.service_down, pool->service_ranks[i]))
			add_share(p, pool->service_ranks[i], index, true);
	if (pool->status == NULL)
		return;
	p->targets_per_rank[index] = (int)MAX(health_targets_per_rank(pool->status), 1U);
	health_note_error(&p->run, health_used_ranks(pool->status, &used));
	rank_set_foreach(&used, rank) add_share(p, (uint32_t)rank, index, false);
}

static void
count_voters(struct planner *p)
{
	const Health__SystemFacts *facts = p->run.facts;
	size_t                     n = 0, down = 0;

	for (size_t i = 0; i < facts->n_hosts; i++) {
		struct share *share;

		if (facts->hosts[i]->role != HEALTH__HOST__ROLE__VOTER)
			continue;
		n++;
		p->hosts[i].votes = health_can_vote(&p->run, facts->hosts[i]);
		down += !p->hosts[i].votes;
		share = p->hosts[i].votes ? share_of(p, &p->hosts[i], facts->n_pools) : NULL;
		if (share != NULL)
			share->replicas = 1;
	}
	p->budgets[facts->n_pools].spare.replicas = beyond_majority(n, down);
}

/* ---- racks ---- */

static void
list_hosts(struct planner *p, const struct rank_set *ranks)
{
	for (size_t i = 0; i < p->run.facts->n_ranks; i++) {
		const Health__Rank *rank = p->run.facts->ranks[i];
		struct host        *h    = &p->hosts[rank->host];

		if (str_eq(rank->state, "adminexcluded"))
			continue;
		if (h->domain == NULL)
			health_note_error(&p->run, vec_push(&p->order, h));
		h->index  = rank->host;
		h->domain = h->domain ?: rank->fault_domain;
		if (!rank_set_has(ranks, rank->rank))
			continue;
		h->is_pending = true;
		health_note_error(&p->run, rank_set_add(&h->ranks, rank->rank));
	}
}

static int
compare_domains(const void *a, const void *b)
{
	return strcmp((*(struct host *const *)a)->domain, (*(struct host *const *)b)->domain);
}

/* A fault domain of several hosts is their rack. Otherwise the rack is the level above the host. */
static void
find_racks(struct planner *p)
{
	struct host **v = p->order.v;

	qsort(v, p->order.n, sizeof(struct host *), compare_domains);
	for (size_t i = 1; i < p->order.n; i++) {
		bool same = str_eq(v[i]->domain, v[i - 1]->domain);

		v[i]->domain_number = v[i - 1]->domain_number + !same;
		v[i]->shares_domain = same;
		v[i - 1]->shares_domain |= same;
	}
	for (size_t i = 0; i < p->order.n; i++) {
		const char *last = strrchr(v[i]->domain, '/') ?: v[i]->domain;

		v[i]->rack_len =
		    v[i]->shares_domain ? strlen(v[i]->domain) : (size_t)(last - v[i]->domain);
	}
}

static int
compare_racks(const struct host *a, const struct host *b)
{
	return memcmp(a->domain, b->domain, MIN(a->rack_len, b->rack_len))
		   ?: (a->rack_len > b->rack_len) - (a->rack_len < b->rack_len);
}

/* Within a rack, the hosts that are hardest to combine come first, so that few are left over. */
static int
compare_hosts(const void *x, const void *y)
{
	const struct host *a = *(struct host *const *)x, *b = *(struct host *const *)y;

	return compare_racks(a, b)
		   ?: (int)b->votes - (int)a->votes
		   ?: (b->replicas > a->replicas) - (b->replicas < a->replicas)
		   ?: (a->ranks.v[0].lo > b->ranks.v[0].lo) - (a->ranks.v[0].lo < b->ranks.v[0].lo);
}

static void
fill_racks(struct planner *p)
{
	struct host **v = p->order.v;
	size_t        n = 0;

	for (size_t i = 0; i < p->order.n; i++)
		if (v[i]->is_pending)
			v[n++] = v[i];
	p->order.n = n;
	qsort(v, n, sizeof(struct host *), compare_hosts);
	for (size_t first = 0, end = 0; first < n; first = end) {
		while (end < n && compare_racks(v[first], v[end]) == 0)
			end++;
		health_note_error(&p->run, vec_push(&p->racks, (struct rack){&v[first], end - first,
									     end - first}));
	}
}

static int
compare_pending(const void *x, const void *y)
{
	const struct rack *a = x, *b = y;

	return (a->pending > b->pending) - (a->pending < b->pending)
		   ?: (a->hosts > b->hosts) - (a->hosts < b->hosts);
}

/*
 * A step begins with the first rack that can fill it, or else with the fullest. Any room that remains
 * goes to the racks with the fewest hosts left, so that the others stay whole.
 */
static void
order_racks(struct planner *p)
{
	struct rack *v = p->racks.v, best;
	size_t       n = 0, at = 0;

	vec_foreach (&p->racks, rack) {
		rack->pending = 0;
		for (size_t i = 0; i < rack->n; i++)
			rack->pending += rack->hosts[i]->is_pending;
		if (rack->pending > 0)
			v[n++] = *rack;
	}
	p->racks.n = n;
	if (n == 0)
		return;
	for (size_t i = 1; i < n; i++) {
		size_t fills = MIN(v[i].pending, p->rules.max_hosts);
		size_t most  = MIN(v[at].pending, p->rules.max_hosts);

		if (fills > most || (fills == most && v[i].hosts < v[at].hosts))
			at = i;
	}
	best  = v[at];
	v[at] = v[0];
	v[0]  = best;
	qsort(v + 1, n - 1, sizeof(*v), compare_pending);
}

/* ---- a step ---- */

static struct amount
cost_of(const struct planner *p, const struct host *h, const struct share *share)
{
	/* A drain leaves a domain to the pool as long as another of its hosts stays. */
	bool keeps_domain = p->rules.purpose == HEALTH_FOR_DRAIN && h->shares_domain;

	return (struct amount){share->replicas,
			       share->ranks > 0 && !keeps_domain &&
				   p->budgets[share->budget].last_domain != h->domain_number,
			       share->ranks * p->targets_per_rank[share->budget]};
}

static bool
exceeds(int cost, int taken, int spare)
{
	return cost > 0 && taken + cost > spare;
}

static bool
fits(const struct planner *p, const struct host *h)
{
	vec_foreach (&h->shares, share) {
		const struct budget *b    = &p->budgets[share->budget];
		struct amount        cost = cost_of(p, h, share);

		if (exceeds(cost.replicas, b->taken.replicas, b->spare.replicas) ||
		    exceeds(cost.domains, b->taken.domains, b->spare.domains) ||
		    exceeds(cost.targets, b->taken.targets, b->spare.targets))
			return false;
	}
	return true;
}

static void
take(struct planner *p, struct host *h)
{
	vec_foreach (&h->shares, share) {
		struct budget *b    = &p->budgets[share->budget];
		struct amount  cost = cost_of(p, h, share);

		b->taken.replicas += cost.replicas;
		b->taken.domains += cost.domains;
		b->taken.targets += cost.targets;
		if (cost.domains > 0)
			b->last_domain = h->domain_number;
	}
	health_note_error(&p->run, vec_push(&p->step, h));
}

static void
propose(struct planner *p)
{
	size_t room = p->refusals < REFUSALS_MAX ? p->rules.max_hosts : 1;

	p->step.n = 0;
	for (size_t i = 0; i <= p->run.facts->n_pools; i++) {
		p->budgets[i].taken       = (struct amount){0};
		p->budgets[i].last_domain = NO_DOMAIN;
	}
	vec_foreach (&p->racks, rack)
		for (size_t i = 0; i < rack->n && p->step.n < room; i++) {
			struct host *h = rack->hosts[i];

			if (!h->is_pending)
				continue;
			if (fits(p, h)) {
				take(p, h);
			} else if (p->step.n == 0) {
				take(p, h);
				return; /* the system cannot spare even this one */
			}
		}
}

/* A refusal shows a reason that no counter has. Neither does one count a drain of a whole domain. */
static bool
needs_all_pools(const struct planner *p, bool is_first)
{
	vec_foreach (&p->step, h)
		if (p->rules.purpose == HEALTH_FOR_DRAIN && (*h)->shares_domain)
			return true;
	return is_first || p->refusals > 0;
}

/* Judges the step on these pools. Returns the first reason against it, which is in *report, or NULL. */
static const struct health_problem *
find_refusal(struct planner *p, Health__Pool **pools, size_t n, struct health_report *report)
{
	Health__SystemFacts facts = *p->run.facts;

	facts.pools   = pools;
	facts.n_pools = n;
	memset(p->stop, 0, p->run.facts->n_hosts * sizeof(*p->stop));
	vec_foreach (&p->step, h)
		p->stop[(*h)->index] = true;
	health_note_error(&p->run, health_may_stop(&facts, p->stop, p->rules.purpose, report));
	vec_foreach (&report->problems, reason)
		if (!p->rules.allow_unavailable ||
		    health_reason_override(p->rules.purpose, reason) != HEALTH_OVERRIDE_UNAVAILABLE)
			return reason;
	health_report_fini(report);
	*report = (struct health_report){0};
	return NULL;
}

static bool
may_stop(struct planner *p, bool is_first)
{
	_cleanup_(health_report_fini) struct health_report report = {0};

	if (needs_all_pools(p, is_first))
		return !find_refusal(p, p->run.facts->pools, p->run.facts->n_pools, &report);
	return !find_refusal(p, p->inexact.v, p->inexact.n, &report);
}

/* Whether the counters leave it open that the pool cannot spare the host alone. */
static bool
may_need_host(const struct planner *p, const struct host *h, const struct share *share)
{
	const Health__HostFacts *facts = p->run.facts->hosts[h->index]->facts;
	const struct amount     *spare = &p->budgets[share->budget].spare;
	struct amount            cost  = cost_of(p, h, share);

	return exceeds(cost.replicas, 0, spare->replicas) ||
	       exceeds(cost.targets, 0, spare->targets) ||
	       exceeds(share->ranks > 0, 0, spare->domains) ||
	       (facts != NULL && facts->n_volatile_ranks > 0);
}

/*
 * The first pool of the host shows the reasons that all pools share. Hosts are mostly refused for the
 * same pool, so a few pools are tried before all that may need the host.
 */
static void
judge_single_host(struct planner *p, struct health_planned_step *step)
{
	const struct host *h      = p->step.v[0];
	VEC(Health__Pool *) pools = {0};

	vec_foreach (&h->shares, share)
		if (share->budget < p->run.facts->n_pools && p->budgets[share->budget].is_exact &&
		    (pools.n == 0 || may_need_host(p, h, share)))
			health_note_error(&p->run,
					  vec_push(&pools, p->run.facts->pools[share->budget]));
	vec_foreach (&p->inexact, pool)
		health_note_error(&p->run, vec_push(&pools, *pool));
	if (pools.n > POOLS_TRIED_FIRST)
		step->refusal = find_refusal(p, pools.v, POOLS_TRIED_FIRST, &step->report);
	if (step->refusal == NULL)
		step->refusal = find_refusal(p, pools.v, pools.n, &step->report);
	vec_fini(&pools);
}

size_t
health_common_domain(const char *a, size_t a_len, const char *b)
{
	size_t common = 0;

	for (size_t i = 0;; i++) {
		if ((i == a_len || a[i] == '/') && (b[i] == '\0' || b[i] == '/'))
			common = i;
		if (i == a_len || a[i] != b[i])
			return common;
	}
}

static void
add_step(struct planner *p, struct health_steps *out)
{
	const char                 *domain = p->step.v[0]->domain;
	size_t                      len    = strlen(domain);
	struct health_planned_step *step;

	health_note_error(&p->run, vec_push(&out->list, (struct health_planned_step){0}));
	if (p->run.error != 0)
		return;
	step = &out->list.v[out->list.n - 1];
	vec_foreach (&p->step, h) {
		(*h)->is_pending = false;
		len              = health_common_domain(domain, len, (*h)->domain);
		health_note_error(&p->run, vec_push(&step->hosts, (*h)->index)
					       ?: rank_set_merge(&step->ranks, &(*h)->ranks));
	}
	step->fault_domain = len > 0 ? strndup(domain, len) : strdup("/");
	health_note_error(&p->run, step->fault_domain != NULL ? 0 : -ENOMEM);
	if (p->rules.judges_single_hosts && p->step.n == 1)
		judge_single_host(p, step);
}

static void
plan(struct planner *p, const struct rank_set *ranks, struct health_steps *out)
{
	health_assume_reserved_down(&p->run);
	list_hosts(p, ranks);
	if (p->order.n == 0)
		return;
	find_racks(p);
	for (size_t i = 0; i < p->run.facts->n_pools; i++)
		count_pool(p, i);
	count_voters(p);
	if (p->run.error == 0)
		fill_racks(p);
	while (p->run.error == 0 && (p->rules.max_steps == 0 || out->list.n < p->rules.max_steps)) {
		order_racks(p);
		propose(p);
		if (p->step.n == 0)
			return;
		assert(p->step.n <= p->rules.max_hosts);
		for (; p->step.n > 1 && !may_stop(p, out->list.n == 0); p->refusals++)
			p->step.n /= 2;
		add_step(p, out);
	}
}

int
health_plan_steps(const Health__SystemFacts *facts, const struct rank_set *ranks,
		  struct health_step_rules rules, struct health_steps *ret)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};
	struct planner                                     p      = {.rules = rules};
	int                                                r;

	*ret = (struct health_steps){0};
	if (rules.max_hosts == 0 || rules.max_hosts > HEALTH_STEP_HOSTS_MAX ||
	    rules.purpose > HEALTH_FOR_DRAIN)
		return -EINVAL;
	r = health_run_init(&p.run, facts);
	if (r < 0)
		return r;
	p.rules.allow_unavailable &= rules.purpose == HEALTH_FOR_HOLD;
	p.hosts            = calloc(facts->n_hosts + 1, sizeof(*p.hosts));
	p.stop             = calloc(facts->n_hosts + 1, sizeof(*p.stop));
	p.budgets          = calloc(facts->n_pools + 1, sizeof(*p.budgets));
	p.targets_per_rank = calloc(facts->n_pools + 1, sizeof(*p.targets_per_rank));
	if (p.hosts != NULL && p.stop != NULL && p.budgets != NULL && p.targets_per_rank != NULL)
		plan(&p, ranks, ret);
	else
		health_note_error(&p.run, -ENOMEM);
	planner_fini(&p);
	return health_run_finish(&p.run, &unused);
}

void
health_steps_fini(struct health_steps *steps)
{
	vec_foreach (&steps->list, step) {
		vec_fini(&step->hosts);
		rank_set_fini(&step->ranks);
		free(step->fault_domain);
		health_report_fini(&step->report);
	}
	vec_fini(&steps->list);
}
