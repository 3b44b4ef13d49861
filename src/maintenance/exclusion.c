/*
 * Counts the ranks as down, and judges each pool that uses one of them. Unlike a stop, an exclusion
 * also harms if the ranks are down already, because the pools then give up waiting for them.
 */
#include "maintenance/exclusion.h"

#include "common/escape.h"
#include "common/name_list.h"
#include "health/closed_containers.h"
#include "health/overlaps.h"
#include "health/health_run.h"
#include "maintenance/stop_private.h"

enum loss_kind {
	LOSS_REDUNDANCY,
	LOSS_ONLY_COPY,
	LOSS_WAIT,
	LOSS_WEAK_CONTAINERS,
	LOSS_SERVICE,
	LOSS_STUCK,
	LOSS_OVERLAP,
	LOSS_CLASS_DATA,
	LOSS_CLASS_REDUNDANCY,
	LOSS_UNKNOWN,
	_LOSS_MAX
};

static const char *const texts[_LOSS_MAX] = {
    [LOSS_REDUNDANCY] = "the exclusion exceeds the redundancy of these pools, so their containers "
			"are closed and data becomes unavailable",
    [LOSS_ONLY_COPY]  = "the embedded engine keeps one copy, so the exclusion makes the values on "
			"these ranks unavailable in these pools",
    [LOSS_WAIT] = "these pools wait for the ranks instead of excluding them, so their clients "
		  "block until the ranks return",
    [LOSS_WEAK_CONTAINERS] =
	"the exclusion closes each container that has too low an rd_fac of its "
	"own, if there is one, in these pools",
    [LOSS_SERVICE] = "the exclusion leaves these pools without a majority of their service "
		     "replicas, so they cannot be used",
    [LOSS_STUCK]   = "these pools are draining the ranks, and their engines lack the correction "
		     "of stuck drains, so they do not exclude the ranks and their clients block",
    [LOSS_OVERLAP] = HEALTH_OVERLAP_RISK ", and these pools are rebuilding",
    [LOSS_UNKNOWN] = "the exclusion may harm these pools, whose redundancy could not be checked",

    [LOSS_CLASS_DATA] = "these pools have too few fault domains for their default class, so files "
			"of that class lack redundancy and may not survive the exclusion",
    [LOSS_CLASS_REDUNDANCY] =
	"too few fault domains would remain for the default class of these pools, so files of "
	"that class lack redundancy also after the rebuild, and may not survive another failure",
};

struct departure {
	enum { FROM_SYSTEM, FROM_POOL, BY_FAILURE } kind;
	const char            *pool; /* NULL: all */
	const struct rank_set *ranks;
};

bool
health_has_service_on(const Health__Pool *pool, const struct rank_set *ranks)
{
	for (size_t i = 0; i < pool->n_service_ranks; i++)
		if (rank_set_has(ranks, pool->service_ranks[i]))
			return true;
	return false;
}

/* The leader keeps a pool with redundancy from an exclusion that it does not tolerate. */
static bool
waits_for_failed_ranks(const Health__Pool *pool, const struct health_pool_loss *loss)
{
	const Health__PoolStatus *status = pool->status;

	if (status->self_heal_off && !status->excludes && !pool->policy_overridden)
		return true;
	return status->rd_fac > 0 && health_exceeds_redundancy(pool, loss);
}

/* _LOSS_MAX for none. */
static enum loss_kind
harm_to_data(struct health_run *run, const Health__Pool *pool, const struct health_pool_loss *loss,
	     const struct departure *d)
{
	const Health__PoolStatus *status = pool->status;
	const struct rank_set    *ranks  = d->ranks;

	if (status == NULL)
		return health_pool_avoids(run, pool, ranks) ? _LOSS_MAX : LOSS_UNKNOWN;
	if (!health_pool_uses(run, status, ranks))
		return _LOSS_MAX;
	if (status->single_copy)
		return status->has_containers && status->containers == 0 ? _LOSS_MAX
									 : LOSS_ONLY_COPY;
	if (!status->has_rd_fac)
		return LOSS_UNKNOWN;
	if (d->kind == BY_FAILURE && waits_for_failed_ranks(pool, loss))
		return LOSS_WAIT;
	if (health_exceeds_redundancy(pool, loss))
		return LOSS_REDUNDANCY;
	if (d->kind == FROM_SYSTEM || (status->has_containers && status->containers == 0))
		return _LOSS_MAX;
	return LOSS_WEAK_CONTAINERS;
}

/* Likewise. */
static enum loss_kind
harm_to_class(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	struct health_class_shortage unused;

	if (pool->status == NULL || !health_pool_uses(run, pool->status, ranks))
		return _LOSS_MAX;
	if (health_class_is_short(run, pool, &unused))
		return LOSS_CLASS_DATA;
	return health_class_would_be_short(run, pool, ranks, &unused) ? LOSS_CLASS_REDUNDANCY
								      : _LOSS_MAX;
}

static void
judge_pool(struct health_run *run, const Health__Pool *pool, const struct departure *d,
	   struct name_list pools[_LOSS_MAX])
{
	const struct rank_set                                   *ranks = d->ranks;
	_cleanup_(health_pool_loss_fini) struct health_pool_loss loss  = {0};
	enum loss_kind                                           harm;

	health_pool_loss_init(&loss, run, pool, NULL);
	harm = harm_to_data(run, pool, &loss, d);
	if (harm != _LOSS_MAX)
		name_list_add(&pools[harm], health_pool_name(pool));
	if (health_drain_blocks_exclusion(run, pool, ranks))
		name_list_add(&pools[LOSS_STUCK], health_pool_name(pool));
	if (harm != LOSS_REDUNDANCY && (harm = harm_to_class(run, pool, ranks)) != _LOSS_MAX)
		name_list_add(&pools[harm], health_pool_name(pool));
	if (health_change_overlaps(run, pool, ranks))
		name_list_add(&pools[LOSS_OVERLAP], health_pool_name(pool));
	/* A pool replaces the service replicas that it excludes, one after the other. */
	if (d->kind != FROM_POOL && health_has_service_on(pool, ranks) && !loss.service_has_quorum)
		name_list_add(&pools[LOSS_SERVICE], health_pool_name(pool));
}

static int
describe_harms(const Health__SystemFacts *facts, const struct departure *d, struct strbuf *out)
{
	_cleanup_(health_report_fini) struct health_report unused           = {0};
	struct name_list                                   pools[_LOSS_MAX] = {0};
	struct health_run                                  run;
	int                                                r = health_run_init(&run, facts);

	if (r < 0)
		return r;
	health_note_error(&run, rank_set_merge(&run.reserved_ranks, d->ranks));
	for (size_t i = 0; i < _LOSS_MAX; i++)
		pools[i].shows_all = i != LOSS_UNKNOWN && i != LOSS_WEAK_CONTAINERS;
	for (size_t i = 0; i < facts->n_pools; i++)
		if (str_eq(facts->pools[i]->state, "Ready") &&
		    health_pool_is_named(facts->pools[i], d->pool))
			judge_pool(&run, facts->pools[i], d, pools);
	for (size_t i = 0; i < _LOSS_MAX; i++) {
		_cleanup_(strbuf_fini) struct strbuf names = STRBUF_INIT;

		name_list_write(&pools[i], NULL, &names);
		if (pools[i].n > 0)
			escape_addf(out, "%s: %s\n", texts[i], strbuf_str(&names));
		if (pools[i].n > 0 && i == LOSS_WEAK_CONTAINERS)
			escape_addf(out, "to find such containers, " HEALTH_INSPECT_ARG "\n",
				    pools[i].n == 1 ? strbuf_str(&names) : "POOL");
		health_note_error(&run, strbuf_error(&pools[i].shown) ?: strbuf_error(&names));
		name_list_fini(&pools[i]);
	}
	health_note_error(&run, strbuf_error(out));
	return health_run_finish(&run, &unused);
}

int
health_exclusion_harms(const Health__SystemFacts *facts, const struct rank_set *ranks,
		       struct strbuf *out)
{
	return describe_harms(facts, &(struct departure){FROM_SYSTEM, NULL, ranks}, out);
}

int
health_pool_exclusion_harms(const Health__SystemFacts *facts, const char *pool,
			    const struct rank_set *ranks, struct strbuf *out)
{
	return describe_harms(facts, &(struct departure){FROM_POOL, pool, ranks}, out);
}

int
health_failure_harms(const Health__SystemFacts *facts, const struct rank_set *ranks,
		     struct strbuf *out)
{
	return describe_harms(facts, &(struct departure){BY_FAILURE, NULL, ranks}, out);
}
