/*
 * Which pools a request for facts waits for. A pool has one probe at a time, which serves all requests
 * that it is new enough for; the others share the next. poolquery decides when the pool is asked.
 */
#include <assert.h>

#include "server/health/health_private.h"

#define EXTENSIONS_MAX 20
#define SLOT_BIT(slot) (UINT64_C(1) << (slot))

static bool
is_small(const struct srv_health *s)
{
	return s->pools.n <= SRV_SMALL_POOLS && s->hosts.n <= SRV_SMALL_HOSTS;
}

static const Health__PoolStatus *
status_of(const struct srv_health_pool *pool)
{
	Health__Pool facts = HEALTH__POOL__INIT;

	if (pool->result != NULL)
		health_pool_probe_result(pool->result, &facts);
	return facts.status;
}

/* Such a state can end at any moment. */
static bool
is_unsettled(const struct srv_health_pool *pool)
{
	const Health__PoolStatus *status = status_of(pool);

	return status == NULL || status->n_tiers == 0 ||
	       status->rebuild != HEALTH__POOL_STATUS__REBUILD__IDLE;
}

static bool
has_problem(const struct srv_health_pool *pool)
{
	return is_unsettled(pool) || status_of(pool)->disabled_targets > 0;
}

/* Whether the answer is newer than all that has changed the pool before the request. */
static bool
reflects_changes(const struct srv_pool_wait *wait, const struct srv_health_pool *pool,
		 const struct srv_pool_answer *answer)
{
	return answer->version == pool->version &&
	       (answer->asked_ms >= wait->question_ms ||
		answer->asked_ms >
		    srv_poolquery_changed_ms(pool->owner->deps.poolquery, &pool->uuid));
}

bool
srv_pool_wait_needs_new(const struct srv_pool_wait *wait, const struct srv_health_pool *pool)
{
	if (wait->need < SRV_NEED_NEW_MAP)
		return false;
	return !wait->is_for_ranks || is_small(pool->owner) ||
	       srv_pool_may_use(pool, &wait->ranks) || (pool->result != NULL && is_unsettled(pool));
}

static bool
is_new_enough(const struct srv_pool_wait *wait, const struct srv_health_pool *pool,
	      const struct srv_pool_answer *answer)
{
	return reflects_changes(wait, pool, answer) &&
	       (answer->asked_ms >= wait->question_ms || !srv_pool_wait_needs_new(wait, pool));
}

/* Starts the probe that serves all who wait for the pool. */
static void
probe(struct srv_health_pool *pool)
{
	struct srv_health         *s      = pool->owner;
	uint64_t                   now_ms = loop_now_ms(s->loop);
	struct srv_pool_query_opts opts   = {.asker = SRV_ASKER_REFRESH, .map_since_ms = now_ms};
	bool reuses = !is_small(s) && srv_pool_is_current(pool) && !has_problem(pool) &&
		      now_ms - pool->latest.asked_ms < 2 * srv_refresh_interval_ms(s);

	for (unsigned slot = 0; slot < SRV_REQUESTS_MAX; slot++) {
		const struct srv_pool_wait *wait = &s->pool_waits[slot];

		if ((pool->awaited & SLOT_BIT(slot)) == 0)
			continue;
		reuses &= wait->need == SRV_NEED_NEW_MAP;
		if (wait->counts_containers)
			opts.facts = HEALTH_POOL_CONTAINERS;
		if (wait->need <= SRV_NEED_RECENT)
			opts.asker = SRV_ASKER_HEALTH;
	}
	/* The result's own requests may have been sent within the millisecond of its question. */
	opts.rest_since_ms = reuses ? pool->latest.asked_ms - 1 : now_ms;
	pool->served       = pool->awaited;
	srv_pool_probe(pool, opts);
}

static void
await_pool(struct srv_health_pool *pool, unsigned slot)
{
	struct srv_pool_wait *wait = &pool->owner->pool_waits[slot];

	if ((pool->awaited & SLOT_BIT(slot)) != 0)
		return;
	pool->awaited |= SLOT_BIT(slot);
	wait->n_pools++;
	if (pool->query.probe == NULL) {
		probe(pool);
		return;
	}
	if (srv_pool_query_is_queued(&pool->query) && pool->running.version == pool->version) {
		srv_pool_query_renew(&pool->query);
		pool->running.asked_ms = loop_now_ms(pool->owner->loop);
	} else if (!is_new_enough(wait, pool, &pool->running)) {
		return; /* the next probe serves it */
	}
	pool->served |= SLOT_BIT(slot);
	if (wait->counts_containers)
		health_pool_probe_want(pool->query.probe, HEALTH_POOL_CONTAINERS);
}

void
srv_pool_waits_serve(struct srv_health_pool *pool, uint64_t mask)
{
	struct srv_health *s = pool->owner;

	for (unsigned slot = 0; mask != 0 && slot < SRV_REQUESTS_MAX; slot++) {
		struct srv_pool_wait *wait = &s->pool_waits[slot];

		if ((mask & SLOT_BIT(slot)) == 0)
			continue;
		assert(wait->n_pools > 0);
		wait->progress_ms = loop_now_ms(s->loop);
		if (--wait->n_pools == 0)
			srv_schedule_soon(s);
	}
	pool->awaited &= ~mask;
	pool->served = 0;
	if (pool->awaited != 0)
		probe(pool);
}

/* Whether the pool has failed to answer the latest probe, or is slow to answer the present one. */
static bool
is_slow(const struct srv_health_pool *pool)
{
	if (pool->query.probe != NULL)
		return loop_now_ms(pool->owner->loop) - pool->running.asked_ms >= SRV_AT_ONCE_MS;
	return srv_pool_is_current(pool) && status_of(pool) == NULL;
}

/* Nothing follows the pools of the embedded engine in a small system. */
static bool
is_unknown(const struct srv_health_pool *pool)
{
	uint64_t                  asked_ms = 0;
	const Health__PoolStatus *status   = srv_pool_last_status(pool, &asked_ms);

	return status == NULL || (status->single_copy && is_small(pool->owner)) ||
	       asked_ms <= srv_poolquery_changed_ms(pool->owner->deps.poolquery, &pool->uuid);
}

/* A request that continues an earlier one keeps the answers that were requested for that. */
static bool
must_ask(const struct srv_pool_wait *wait, const struct srv_health_pool *pool, bool continues)
{
	if (wait->need == SRV_NEED_KNOWN)
		return is_unknown(pool) && !is_slow(pool);
	if (!srv_pool_is_current(pool))
		return true;
	if (continues && pool->latest.asked_ms >= wait->question_ms)
		return false;
	return srv_pool_wait_needs_new(wait, pool) || is_small(pool->owner) ||
	       !reflects_changes(wait, pool, &pool->latest);
}

/* Each request goes on where the last one has stopped, so that all such pools get their turn. */
static void
retry_problems(struct srv_health *s, unsigned slot)
{
	size_t retries = 0;

	for (size_t i = 0; i < s->pools.n && retries < SRV_SMALL_POOLS; i++) {
		struct srv_health_pool *pool = s->pools.v[s->next_retry++ % s->pools.n];

		if (pool->ready && srv_pool_is_current(pool) && has_problem(pool) &&
		    loop_now_ms(s->loop) - pool->finished_ms > SRV_RETRY_MS) {
			await_pool(pool, slot);
			retries++;
		}
	}
}

/* A stream of new pools must not keep a request waiting, so it leaves out those that came later. */
static bool
is_in_question(const struct srv_pool_wait *wait, const struct srv_health_pool *pool)
{
	return wait->need != SRV_NEED_NOTHING && pool->ready &&
	       (pool->ready_ms <= wait->question_ms || pool->result != NULL);
}

unsigned
srv_pool_wait_begin_take(struct srv_health *s, struct srv_pool_wait *wait)
{
	bool     continues = wait->question_ms < loop_now_ms(s->loop);
	unsigned slot      = 0;

	while (s->pool_waits[slot].in_use)
		slot++;
	assert(slot < SRV_REQUESTS_MAX);
	s->pool_waits[slot] = *wait;
	wait->ranks         = (struct rank_set)RANK_SET_INIT;
	wait                = &s->pool_waits[slot];
	wait->in_use        = true;
	vec_foreach (&s->pools, pool)
		if (is_in_question(wait, *pool) && must_ask(wait, *pool, continues))
			await_pool(*pool, slot);
	if (wait->need == SRV_NEED_RECENT && !continues)
		retry_problems(s, slot);
	return slot;
}

/* A pool whose record changes faster than it answers must not keep the request for good. */
void
srv_pool_wait_recheck(struct srv_health *s, unsigned slot)
{
	struct srv_pool_wait *wait   = &s->pool_waits[slot];
	size_t                before = wait->n_pools;

	if (wait->need == SRV_NEED_KNOWN || wait->extensions >= EXTENSIONS_MAX)
		return;
	vec_foreach (&s->pools, pool)
		if (is_in_question(wait, *pool) && (*pool)->latest.version != (*pool)->version)
			await_pool(*pool, slot);
	wait->extensions += before == 0 && wait->n_pools > 0;
}

void
srv_pool_wait_update_progress(struct srv_health *s, unsigned slot)
{
	struct srv_pool_wait *wait = &s->pool_waits[slot];

	vec_foreach (&s->pools, pool)
		if (((*pool)->awaited & SLOT_BIT(slot)) != 0)
			wait->progress_ms =
			    MAX(wait->progress_ms, srv_pool_query_progress_ms(&(*pool)->query));
}

/* The probes go on, so the next request finds their results. */
void
srv_pool_wait_end(struct srv_health *s, unsigned slot)
{
	struct srv_pool_wait *wait = &s->pool_waits[slot];

	for (size_t i = 0; wait->n_pools > 0 && i < s->pools.n; i++) {
		s->pools.v[i]->awaited &= ~SLOT_BIT(slot);
		s->pools.v[i]->served &= ~SLOT_BIT(slot);
	}
	rank_set_fini(&wait->ranks);
	*wait = (struct srv_pool_wait){0};
}
