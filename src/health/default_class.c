/*
 * An engine with too few fault domains puts several shards of an object into one, and still calls the
 * pool whole. The loss of that domain then stays within rd_fac, so it closes no container, and reads
 * return wrong bytes without an error.
 */
#include "health/default_class.h"

#include <stdio.h>
#include <strings.h>

#include "common/name_list.h"
#include "health/health_private.h"
#include "health/pool_fixes.h"
#include "health/rank_sets.h"

#define RANKS(name) _cleanup_(rank_set_fini) struct rank_set name = RANK_SET_INIT

/*
 * What DAOS 2.8 chooses for an array without a hint; see spec/ms-pools.md. A class never gets
 * narrower as a pool grows, so the present one is also the widest that older files have.
 */
static const struct {
	uint32_t rd_fac;
	size_t   from_domains;
	struct health_class class;
} classes[] = {
    {0, 0, {"SX", 1}},       {1, 0, {"RP_2", 2}},      {1, 3, {"EC_2P1", 3}},
    {1, 6, {"EC_4P1", 5}},   {1, 10, {"EC_8P1", 9}},   {1, 18, {"EC_16P1", 17}},
    {2, 0, {"RP_3", 3}},     {2, 4, {"EC_2P2", 4}},    {2, 8, {"EC_4P2", 6}},
    {2, 12, {"EC_8P2", 10}}, {2, 20, {"EC_16P2", 18}}, {3, 0, {"RP_4", 4}},
    {3, 10, {"EC_4P3", 7}},  {3, 14, {"EC_8P3", 11}},  {3, 22, {"EC_16P3", 19}},
    {4, 0, {"RP_5", 5}},
};

struct health_class
health_default_class(uint32_t rd_fac, size_t n_domains)
{
	struct health_class found = classes[0].class;

	for (size_t i = 0; i < ARRAY_SIZE(classes); i++)
		if (classes[i].rd_fac == rd_fac && classes[i].from_domains <= n_domains)
			found = classes[i].class;
	return found;
}

/* ---- the domains of a pool's map ---- */

struct domain {
	const char *name;
	uint32_t    host; /* of its first rank */
	size_t      n_ranks;
};

/*
 * A removed rank stays in the map, but the system has forgotten its domain. Such ranks are taken to
 * fill domains as large as the largest. Where hosts share domains, they first fill the known ones.
 */
static size_t
count_map_domains(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	VEC(struct domain) known = {0};
	size_t n_removed = 0, largest = 1, room = 0, count;
	bool   are_shared = false;

	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);
		const char         *name;
		size_t              i = known.n;

		n_removed += rank == NULL;
		if (rank == NULL)
			continue;
		name = health_former_domain(run, pool, rank) ?: rank->fault_domain;
		while (i > 0 && !str_eq(known.v[i - 1].name, name))
			i--;
		if (i == 0) {
			health_note_error(run,
					  vec_push(&known, ((struct domain){name, rank->host, 1})));
			continue;
		}
		known.v[i - 1].n_ranks++;
		largest = MAX(largest, known.v[i - 1].n_ranks);
		are_shared |= known.v[i - 1].host != rank->host;
	}
	if (are_shared)
		room = known.n * largest - (rank_set_count(ranks) - n_removed);
	count = known.n + (n_removed - MIN(n_removed, room) + largest - 1) / largest;
	vec_fini(&known);
	return count;
}

static bool
has_redundancy(const Health__PoolStatus *status)
{
	return status != NULL && !status->single_copy && status->has_rd_fac && status->rd_fac > 0;
}

/* `kept` are the ranks that keep the pool's data. */
static bool
find_shortage(struct health_run *run, const Health__Pool *pool, const struct rank_set *kept,
	      struct health_class_shortage *ret)
{
	RANKS(all);
	uint32_t rd_fac = pool->status->rd_fac;
	size_t   widest = health_default_class(rd_fac, SIZE_MAX).width;

	health_note_error(run, health_pool_ranks(pool->status, &all));
	if (health_ranks_within(&all, kept))
		return false;
	ret->remaining = health_domains_up_to(run, pool, kept, widest);
	if (ret->remaining >= widest)
		return false;
	ret->n_domains = count_map_domains(run, pool, &all);
	ret->class     = health_default_class(rd_fac, ret->n_domains);
	return ret->remaining < ret->class.width;
}

/* A rank keeps its share until that is rebuilt elsewhere. Until then the pool is degraded. */
static void
find_kept(struct health_run *run, const Health__PoolStatus *status, struct rank_set *ret)
{
	health_note_error(run, health_used_ranks(status, ret));
	if (status->degraded)
		health_note_error(run, health_ranks_add(ret, status->has_unrebuilt_ranks
								 ? status->unrebuilt_ranks
								 : status->disabled_ranks));
}

bool
health_class_is_short(struct health_run *run, const Health__Pool *pool,
		      struct health_class_shortage *ret)
{
	RANKS(kept);

	if (!has_redundancy(pool->status))
		return false;
	find_kept(run, pool->status, &kept);
	return find_shortage(run, pool, &kept, ret);
}

bool
health_class_would_be_short(struct health_run *run, const Health__Pool *pool,
			    const struct rank_set *leaving, struct health_class_shortage *ret)
{
	RANKS(all);
	RANKS(kept);
	RANKS(draining);

	if (!has_redundancy(pool->status))
		return false;
	health_note_error(run, health_pool_ranks(pool->status, &all));
	if (!health_ranks_meet(leaving, &all))
		return false;
	if (pool->history != NULL)
		health_note_error(run, health_ranks_add(&draining, pool->history->drained_ranks));
	health_note_error(run, health_used_ranks(pool->status, &kept)
				   ?: health_ranks_remove(&kept, leaving)
				   ?: health_ranks_remove(&kept, &draining)
				   ?: health_ranks_remove(&kept, &run->draining_ranks));
	return find_shortage(run, pool, &kept, ret);
}

/* ---- the health check ---- */

/* New domains can make libdaos choose a wider class. */
static size_t
count_lacking(uint32_t rd_fac, const struct health_class_shortage *s)
{
	size_t n = 1;

	while (s->remaining + n < health_default_class(rd_fac, s->n_domains + n).width)
		n++;
	return n;
}

/* Whether the ranks left by a drain, and a plain reintegration is known to be safe. */
static bool
can_reintegrate(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	const Health__PoolStatus *status = pool->status;
	RANKS(drained);

	if (pool->history == NULL || pool->history->exceeded != NULL || status->degraded ||
	    status->reintegration != HEALTH__POOL_STATUS__REINTEGRATION__DATA_SYNC)
		return false;
	rank_set_foreach(ranks, number)
	{
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank == NULL || !health_rank_is_up(run, rank))
			return false;
	}
	health_note_error(run, health_ranks_add(&drained, pool->history->drained_ranks));
	return health_ranks_within(ranks, &drained) &&
	       (!rank_set_has(ranks, status->leader) ||
		health_return_verdict(run->facts, pool, status->leader) == HEALTH_GATE_GO);
}

static bool
has_member(const struct health_run *run, const struct rank_set *ranks)
{
	rank_set_foreach(ranks, number)
	{
		if (health_find_rank(run, (uint32_t)number) != NULL)
			return true;
	}
	return false;
}

static struct health_step
step_to_return(struct health_run *run, const Health__Pool *pool, const struct rank_set *out)
{
	if (health_ranks_within(out, &run->maintained_ranks) &&
	    !health_ranks_meet(out, &run->held_ranks))
		return FIX_EXIT.steps[0];
	if (can_reintegrate(run, pool, out))
		return FIX(REINTEGRATE, "take the drained ranks back: " RUN_POOL_REINTEGRATE_RANKS)
		    .steps[0];
	return FIX(INSPECT, "follow \"Bring back a failed rank\" in docs/repair.md").steps[0];
}

void
health_check_default_class(struct health_run *run, const Health__Pool *pool)
{
	RANKS(out);
	RANKS(kept);
	struct health_class_shortage s;
	char                         summary[HEALTH_TEXT_SIZE], extend[HEALTH_TEXT_SIZE];
	struct health_fix            fix = {0};
	size_t                       n   = 0, lacking;

	if (!health_class_is_short(run, pool, &s))
		return;
	find_kept(run, pool->status, &kept);
	health_note_error(run, health_pool_ranks(pool->status, &out)
				   ?: health_ranks_remove(&out, &kept));
	(void)snprintf(summary, sizeof(summary),
		       "%zu fault domain%s, and the default class %s needs %zu, so files of that "
		       "class lack redundancy and may not survive another failure",
		       s.remaining, s.remaining == 1 ? " remains" : "s remain", s.class.name,
		       s.class.width);
	if (has_member(run, &out))
		fix.steps[n++] = step_to_return(run, pool, &out);
	lacking = count_lacking(pool->status->rd_fac, &s);
	health_format_fix(extend, sizeof(extend),
			  "%sadd ranks of %zu more fault domain%s: " RUN_POOL_EXTEND,
			  n > 0 ? "If the ranks stay out, " : "", lacking, lacking == 1 ? "" : "s");
	fix.steps[n] = FIX(EXTEND_POOL, extend).steps[0];
	health_add(run, HEALTH_POOL_TOO_FEW_DOMAINS,
		   (struct health_finding){.summary = summary,
					   .fix     = fix,
					   .pool    = pool,
					   .ranks   = &out,
					   .level   = (uint32_t)(s.class.width - s.remaining)});
}

/* A rank that stays in the system can return, so it counts even if it is out. */
void
health_check_class_after_removal(struct health_run *run, const Health__Pool *pool,
				 const struct rank_set *ranks, const struct rank_set *leaving)
{
	RANKS(all);
	RANKS(kept);
	struct health_class_shortage s;
	char                         summary[HEALTH_TEXT_SIZE], extend[HEALTH_TEXT_SIZE];
	size_t                       lacking;

	if (!has_redundancy(pool->status))
		return;
	health_note_error(run, health_pool_ranks(pool->status, &all));
	rank_set_foreach(&all, rank)
	{
		if (!rank_set_has(leaving, (uint32_t)rank) &&
		    health_find_rank(run, (uint32_t)rank) != NULL)
			health_note_error(run, rank_set_add(&kept, (uint32_t)rank));
	}
	if (!health_ranks_meet(ranks, &all) || !find_shortage(run, pool, &kept, &s))
		return;
	(void)snprintf(
	    summary, sizeof(summary),
	    "%zu fault domain%s would remain, and the default class %s needs %zu, so files "
	    "of that class would lack redundancy for good",
	    s.remaining, s.remaining == 1 ? "" : "s", s.class.name, s.class.width);
	lacking = count_lacking(pool->status->rd_fac, &s);
	health_format_fix(extend, sizeof(extend),
			  "first add ranks of %zu more fault domain%s: " RUN_POOL_EXTEND, lacking,
			  lacking == 1 ? "" : "s");
	health_add_reason(
	    run, "STOP_POOL_CLASS",
	    (struct health_finding){
		.summary = summary,
		.fix =
		    FIXES(STEP(EXTEND_POOL, extend),
			  STEP(REMOVE_RANKS,
			       "Only if every container, also a later one, has a class that fits "
			       "the remaining hosts, or needs no redundancy: " HARM_REMOVE_FORCE)),
		.pool  = pool,
		.ranks = ranks});
}

/* ---- for commands ---- */

static int
finish(struct health_run *run)
{
	_cleanup_(health_report_fini) struct health_report unused = {0};

	return health_run_finish(run, &unused);
}

int
health_judge_default_class(const Health__SystemFacts *facts, const Health__Pool *pool,
			   struct health_class_shortage *ret)
{
	struct health_run run;
	bool              is_short;
	int               r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	is_short = health_class_is_short(&run, pool, ret);
	return finish(&run) ?: is_short;
}

bool
health_pools_have_redundancy(const Health__SystemFacts *facts)
{
	struct health_class_shortage unused;
	struct health_run            run;
	bool                         have = true;

	if (health_run_init(&run, facts) < 0)
		return false;
	for (size_t i = 0; have && i < facts->n_pools; i++)
		have = has_redundancy(facts->pools[i]->status) &&
		       !health_class_is_short(&run, facts->pools[i], &unused);
	return finish(&run) == 0 && have;
}

static void
list_pool(struct name_list *pools, const Health__Pool *pool, const struct health_class_shortage *s)
{
	name_list_addf(pools, "%s (%zu of the %zu for %s)", health_pool_name(pool), s->remaining,
		       s->class.width, s->class.name);
}

static void
write_note(const struct name_list *pools, const char *verb, const char *danger, struct strbuf *out)
{
	if (pools->n == 0)
		return;
	strbuf_addf(out, "too few fault domains %s for the default class of pool%s ", verb,
		    pools->n == 1 ? "" : "s");
	name_list_write(pools, NULL, out);
	strbuf_addf(out, ", so files of that class lack redundancy and may not survive %s", danger);
}

static bool
is_named(const Health__Pool *pool, const char *name)
{
	return name == NULL || str_eq(name, pool->label) || strcasecmp(name, pool->uuid) == 0;
}

int
health_note_drained_classes(const Health__SystemFacts *facts, const char *pool,
			    const struct rank_set *steps, size_t n_steps, struct strbuf *out)
{
	_cleanup_(name_list_fini) struct name_list pools = {0};
	struct health_class_shortage               s;
	struct health_run                          run;
	int                                        r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	for (size_t i = 0; i < facts->n_pools; i++)
		for (size_t k = 0; k < n_steps && is_named(facts->pools[i], pool); k++)
			if (health_class_would_be_short(&run, facts->pools[i], &steps[k], &s)) {
				list_pool(&pools, facts->pools[i], &s);
				break;
			}
	write_note(&pools, "would remain", "another failure", out);
	return finish(&run);
}

int
health_note_degraded_classes(const Health__SystemFacts *facts, const struct rank_set *ranks,
			     struct strbuf *out)
{
	_cleanup_(name_list_fini) struct name_list pools = {0};
	struct health_class_shortage               s;
	struct health_run                          run;
	int                                        r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	for (size_t i = 0; i < facts->n_pools; i++)
		if (health_class_is_short(&run, facts->pools[i], &s) &&
		    health_pool_uses(&run, facts->pools[i]->status, ranks))
			list_pool(&pools, facts->pools[i], &s);
	write_note(&pools, "remain", "the exclusion of these ranks", out);
	return finish(&run);
}
