/*
 * Counts what a pool has lost. A fault domain is the whole path of a rank's host, which is the
 * level at which containers place their copies by default.
 */
#include <assert.h>

#include "health/health_private.h"
#include "health/rank_sets.h"

struct domains {
	VEC(const char *) names;
};

int
health_count_domains(const struct rank_set *ranks, health_domain_fn domain_of, const void *arg,
		     size_t *ret)
{
	struct domains domains = {0};
	size_t         count   = rank_set_count(ranks);
	int            r       = 0;

	rank_set_foreach(ranks, rank)
	{
		const char *name = domain_of((uint32_t)rank, arg);

		if (name != NULL && r == 0)
			r = vec_push(&domains.names, name);
	}
	if (domains.names.n > 1)
		qsort(domains.names.v, domains.names.n, sizeof(const char *), str_order);
	for (size_t i = 1; i < domains.names.n; i++)
		count -= str_eq(domains.names.v[i], domains.names.v[i - 1]);
	vec_fini(&domains.names);
	if (r == 0)
		*ret = count;
	return r;
}

int
health_ranks_remove(struct rank_set *set, const struct rank_set *other)
{
	_cleanup_(rank_set_fini) struct rank_set common = RANK_SET_INIT;
	int                                      r      = rank_set_intersect(set, other, &common);

	for (uint64_t rank = 0; r == 0 && rank_set_next(&common, &rank); rank++)
		r = rank_set_del(set, (uint32_t)rank);
	return r;
}

const char *
health_domain_in_view(uint32_t number, const void *arg)
{
	const struct health_domain_view *view = arg;
	const Health__Rank              *rank = health_find_rank(view->run, number);

	if (rank == NULL)
		return NULL;
	return health_former_domain(view->run, view->pool, rank) ?: rank->fault_domain;
}

size_t
health_domains_of(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks)
{
	struct health_domain_view view  = {run, pool};
	size_t                    count = 0;

	health_note_error(run, health_count_domains(ranks, health_domain_in_view, &view, &count));
	return count;
}

/* Whether a rank is down or would be. Sets *affected if only the stop takes it down. */
static bool
is_lost(const struct health_run *run, uint32_t number, const bool *stop, bool *affected)
{
	const Health__Rank *rank = health_find_rank(run, number);

	if (rank == NULL)
		return true;
	/* A joined rank that cannot be reached may still serve, so stopping it may do harm. */
	if (stop != NULL && stop[rank->host] && str_eq(rank->state, "joined")) {
		*affected = true;
		return true;
	}
	return !health_rank_is_up(run, rank);
}

/*
 * Thousands of pools may each have thousands of ranks. So the ranks are examined once, and a pool
 * costs only as much as its rank sets have ranges.
 */
struct health_shared_loss {
	const bool     *stop;
	struct rank_set up;       /* up, and not stopping */
	struct rank_set stopping; /* lost only by the stop */
	struct rank_set failed;   /* of the previous pool */
	size_t          failed_domains;
};

void
health_shared_loss_free(struct health_shared_loss *shared)
{
	if (shared == NULL)
		return;
	rank_set_fini(&shared->up);
	rank_set_fini(&shared->stopping);
	rank_set_fini(&shared->failed);
	free(shared);
}

/* Made again if `stop` differs from that of the last call. NULL without memory. */
static struct health_shared_loss *
shared_loss(struct health_run *run, const bool *stop)
{
	struct health_shared_loss *shared = run->shared_loss;

	if (shared != NULL && shared->stop == stop)
		return shared;
	health_shared_loss_free(shared);
	shared = run->shared_loss = calloc(1, sizeof(*shared));
	if (shared == NULL) {
		health_note_error(run, -ENOMEM);
		return NULL;
	}
	shared->stop = stop;
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		uint32_t rank     = run->facts->ranks[i]->rank;
		bool     affected = false;

		if (!is_lost(run, rank, stop, &affected))
			health_note_error(run, rank_set_add(&shared->up, rank));
		else if (affected)
			health_note_error(run, rank_set_add(&shared->stopping, rank));
	}
	return shared;
}

/* Adds those ranks of `set` to `out` that are in `other`, or else those that are not. */
static void
select_ranks(struct health_run *run, const struct rank_set *set, const struct rank_set *other,
	     bool inside, struct rank_set *out)
{
	size_t k = 0;

	vec_foreach (set, range) {
		for (uint64_t lo = range->lo, hi; lo <= range->hi; lo = hi + 1) {
			bool is_in;

			while (k < other->n && other->v[k].hi < lo)
				k++;
			is_in = k < other->n && other->v[k].lo <= lo;
			hi    = range->hi;
			if (k < other->n)
				hi = MIN(hi,
					 (uint64_t)(is_in ? other->v[k].hi : other->v[k].lo - 1));
			if (is_in == inside)
				health_note_error(
				    run, rank_set_add_range(out, (uint32_t)lo, (uint32_t)hi));
		}
	}
}

static size_t
count_failed_domains(struct health_run *run, const struct rank_set *failed)
{
	struct health_shared_loss *shared = run->shared_loss;
	bool                       same   = failed->n == shared->failed.n;

	for (size_t i = 0; same && i < failed->n; i++)
		same = failed->v[i].lo == shared->failed.v[i].lo &&
		       failed->v[i].hi == shared->failed.v[i].hi;
	if (!same) {
		health_note_error(run, rank_set_copy(&shared->failed, failed));
		shared->failed_domains = health_domains_of(run, NULL, failed);
	}
	return shared->failed_domains;
}

size_t
health_domains_up_to(struct health_run *run, const Health__Pool *pool, const struct rank_set *ranks,
		     size_t enough)
{
	struct domains seen  = {0};
	size_t         count = 0;

	for (uint64_t rank = 0; count <= enough && rank_set_next(ranks, &rank); rank++) {
		const char *name =
		    health_domain_in_view((uint32_t)rank, &(struct health_domain_view){run, pool});
		size_t i = name != NULL ? seen.names.n : 0;

		while (i > 0 && !str_eq(seen.names.v[i - 1], name))
			i--;
		count += i == 0;
		if (i == 0 && name != NULL)
			health_note_error(run, vec_push(&seen.names, name));
	}
	vec_fini(&seen.names);
	return count;
}

/* The embedded engine notices an empty rank itself, and reports its values as lost. */
static void
find_missing_shards(struct health_pool_loss *loss, struct health_run *run, const Health__Pool *pool,
		    const struct rank_set *in_use)
{
	_cleanup_(rank_set_fini) struct rank_set absent = RANK_SET_INIT, failed = RANK_SET_INIT;

	if (pool->status->single_copy)
		return;
	health_note_error(run, health_ranks_parse(&absent, pool->ranks_without_directory));
	health_note_error(run, health_ranks_parse(&failed, pool->ranks_not_started));
	select_ranks(run, in_use, &absent, true, &loss->no_shard);
	select_ranks(run, in_use, &failed, true, &loss->no_shard);
	health_note_error(run, rank_set_merge(&loss->down, &loss->no_shard));
}

/* A pool that has shrunk to n domains stores at most n copies. */
static size_t
count_tolerated(struct health_run *run, const Health__Pool *view, const Health__PoolStatus *status,
		const struct rank_set *in_use)
{
	size_t n_domains = health_domains_up_to(run, view, in_use, status->rd_fac);

	return status->single_copy || n_domains == 0 ? 0
						     : MIN((size_t)status->rd_fac, n_domains - 1);
}

/*
 * What a pool has lost depends on the domains in which it has placed its data. A stop must also be
 * safe by the present ones, which say what fails together.
 */
static void
count_domains(struct health_pool_loss *loss, struct health_run *run, const Health__Pool *pool,
	      const struct rank_set *failed, const struct rank_set *in_use, bool is_stop)
{
	size_t own_failed, own_tolerated;

	loss->failed_domains    = count_failed_domains(run, failed);
	loss->tolerated_domains = count_tolerated(run, NULL, pool->status, in_use);
	if (!health_has_former_domains(run, pool))
		return;
	own_failed    = health_domains_of(run, pool, failed);
	own_tolerated = count_tolerated(run, pool, pool->status, in_use);
	if (is_stop && own_failed + loss->tolerated_domains < loss->failed_domains + own_tolerated)
		return;
	loss->failed_domains    = own_failed;
	loss->tolerated_domains = own_tolerated;
}

static void
count_data_loss(struct health_pool_loss *loss, struct health_run *run, const Health__Pool *pool,
		const bool *stop)
{
	const Health__PoolStatus                *status = pool->status;
	_cleanup_(rank_set_fini) struct rank_set in_use = RANK_SET_INIT, dead = RANK_SET_INIT,
						 failed     = RANK_SET_INIT;
	bool                                     rebuilding = health_pool_lacks_redundancy(status);
	_cleanup_(rank_set_fini) struct rank_set stopping   = RANK_SET_INIT;
	const struct health_shared_loss         *shared     = shared_loss(run, stop);

	if (shared == NULL)
		return;
	assert(shared->stop == stop);
	health_note_error(run, health_used_ranks(status, &in_use));
	health_note_error(run, health_ranks_parse(&loss->disabled, status->disabled_ranks));
	health_note_error(run, health_ranks_parse(&dead, status->dead_ranks));
	if (status->degraded)
		health_note_error(
		    run, health_ranks_parse(&loss->unrebuilt, status->has_unrebuilt_ranks
								  ? status->unrebuilt_ranks
								  : status->disabled_ranks));
	select_ranks(run, &in_use, &shared->up, false, &loss->down);
	select_ranks(run, &in_use, &dead, true, &loss->down);
	find_missing_shards(loss, run, pool, &in_use);
	select_ranks(run, &in_use, &shared->stopping, true, &stopping);
	loss->stop_affects_data = !rank_set_empty(&stopping);

	health_note_error(run, rank_set_copy(&failed, &loss->down));
	health_note_error(run, rank_set_merge(&failed, &loss->unrebuilt));
	health_note_error(run, rank_set_merge(&in_use, &loss->unrebuilt));
	loss->failed_ranks = rank_set_count(&failed);
	count_domains(loss, run, pool, &failed, &in_use, stop != NULL);
	/* The pool does not say where it rebuilds, so assume that it is another domain. */
	if (stop != NULL && rebuilding && rank_set_empty(&loss->unrebuilt)) {
		loss->counts_unnamed_rank = true;
		loss->failed_ranks++;
		loss->failed_domains++;
	}
	assert(loss->tolerated_domains <= status->rd_fac);
}

static bool
was_degraded(const struct health_run *run, const Health__Pool *pool)
{
	if (pool->history != NULL && pool->history->degraded)
		return true;
	/* The history may not have the exclusion yet that a degraded stop has just made. */
	return pool->policy_overridden && !rank_set_empty(&run->degraded_ranks);
}

void
health_find_needed_ranks(struct health_run *run, const Health__Pool *pool, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set excluded = RANK_SET_INIT;

	assert(pool->status == NULL);
	if (!was_degraded(run, pool))
		return;
	if (pool->history != NULL)
		health_note_error(run,
				  health_ranks_parse(&excluded, pool->history->excluded_ranks));
	for (size_t i = 0; i < run->facts->n_ranks; i++) {
		const Health__Rank *rank = run->facts->ranks[i];

		if (health_rank_is_up(run, rank))
			continue;
		if (str_eq(rank->state, "adminexcluded"))
			continue;
		if (rank_set_has(&excluded, rank->rank))
			continue;
		if (rank_set_has(&run->maintained_ranks, rank->rank))
			continue;
		health_note_error(run, rank_set_add(ret, rank->rank));
	}
}

/* Whether only a silence speaks against the rank. */
static bool
is_only_silent(const struct health_run *run, const Health__Rank *rank)
{
	const Health__Host      *host  = health_rank_host(run, rank);
	const Health__HostFacts *facts = health_host_facts(host);

	if (!str_eq(rank->state, "joined") || rank_set_has(&run->maintained_ranks, rank->rank))
		return false;
	/* An engine does not outlive its server, so a refused connection is no silence. */
	if (host->contact == HEALTH__HOST__CONTACT__UNREACHABLE)
		return host->failure != HEALTH__HOST__FAILURE__REFUSED;
	for (size_t i = 0; facts != NULL && i < facts->n_engine_errors; i++)
		if (facts->engine_errors[i]->rank == rank->rank)
			return facts->engine_errors[i]->is_recent;
	return false;
}

void
health_doubtful_ranks(struct health_run *run, const Health__Pool *pool,
		      const struct rank_set *ranks, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set dead = RANK_SET_INIT;

	if (pool->status != NULL)
		health_note_error(run, health_ranks_parse(&dead, pool->status->dead_ranks));
	for (uint64_t number = 0; rank_set_next(ranks, &number); number++) {
		const Health__Rank *rank = health_find_rank(run, (uint32_t)number);

		if (rank == NULL || rank_set_has(&dead, rank->rank) || !is_only_silent(run, rank))
			continue;
		/* Only the pool can speak for an engine whose server is silent. */
		if (pool->status != NULL || health_host_facts(health_rank_host(run, rank)) != NULL)
			health_note_error(run, rank_set_add(ret, rank->rank));
	}
}

void
health_pool_loss_init(struct health_pool_loss *loss, struct health_run *run,
		      const Health__Pool *pool, const bool *stop)
{
	size_t up = 0;

	*loss = (struct health_pool_loss){0};
	if (pool->status != NULL)
		count_data_loss(loss, run, pool, stop);
	if (pool->status == NULL || !pool->status->single_copy)
		health_note_error(
		    run, health_ranks_parse(&loss->no_replica, pool->ranks_without_replica));
	for (size_t i = 0; i < pool->n_service_ranks; i++) {
		uint32_t rank = pool->service_ranks[i];

		if (is_lost(run, rank, stop, &loss->stop_affects_service) ||
		    rank_set_has(&loss->no_replica, rank) || rank_set_has(&loss->no_shard, rank))
			health_note_error(run, rank_set_add(&loss->service_down, rank));
		else
			up++;
	}
	loss->service_has_quorum = up > pool->n_service_ranks / 2;
}

void
health_pool_loss_fini(struct health_pool_loss *loss)
{
	rank_set_fini(&loss->service_down);
	rank_set_fini(&loss->no_replica);
	rank_set_fini(&loss->down);
	rank_set_fini(&loss->no_shard);
	rank_set_fini(&loss->disabled);
	rank_set_fini(&loss->unrebuilt);
}

bool
health_ranks_meet(const struct rank_set *set, const struct rank_set *other)
{
	vec_foreach (set, range) {
		uint64_t rank = range->lo;

		if (rank_set_next(other, &rank) && rank <= range->hi)
			return true;
	}
	return false;
}

int
health_ranks_parse(struct rank_set *set, const char *text)
{
	int r = rank_set_parse(set, text, NULL);

	return r == 0 || r == -ENOMEM ? r : -EBADMSG;
}

int
health_ranks_add(struct rank_set *set, const char *text)
{
	_cleanup_(rank_set_fini) struct rank_set more = RANK_SET_INIT;

	return health_ranks_parse(&more, text) ?: rank_set_merge(set, &more);
}

int
health_ranks_among(const char *text, const struct rank_set *ranks, struct rank_set *ret)
{
	_cleanup_(rank_set_fini) struct rank_set all = RANK_SET_INIT;
	int r = rank_set_parse(&all, text, NULL) < 0 ? -EBADMSG : 0;

	rank_set_fini(ret);
	for (uint64_t rank = 0; r == 0 && rank_set_next(ranks, &rank); rank++)
		if (rank_set_has(&all, (uint32_t)rank))
			r = rank_set_add(ret, (uint32_t)rank);
	return r;
}
