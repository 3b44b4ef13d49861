/*
 * When a watched pool is asked for its map. A decision that needs a new answer gets one at once.
 * Apart from that the leader repeats its queries at a rate that does not grow with the pools.
 */
#include "server/absence/machine_private.h"

#define QUERY_MOVING_MS 500ULL
#define QUERY_STEADY_MS 5000ULL
#define CHANGING_GAP_MS 25 /* between the repeated queries of two pools, on average */
#define RESTING_GAP_MS  250
#define RETRY_MS        500 /* doubles with each failure */
#define RETRY_DOUBLINGS 5

bool
avail_may_retry(const struct avail_step *s, uint64_t since_ms, unsigned failures)
{
	return failures == 0 ||
	       s->in->now_ms - since_ms >= (uint64_t)RETRY_MS
					       << MIN(failures - 1, (unsigned)RETRY_DOUBLINGS);
}

/* Only the leader can change its self_heal, and no answer would make it do that. */
static bool
keeps_reserved_ranks(const struct avail_step *s, const struct avail_pool *p)
{
	return p->known && !p->stale && p->stored->saved != NULL && !p->degraded &&
	       avail_overlap(&s->protected_ranks, &p->map.used);
}

/* The states in which ranks leave or enter pools need current maps of all watched pools. */
static bool
needs_current_map(const struct avail_step *s, const struct avail_pool *p)
{
	return !keeps_reserved_ranks(s, p) || p->needed_epoch != 0 || s->lists_targets ||
	       !rank_set_empty(&s->draining) || !rank_set_empty(&s->excluding) ||
	       !rank_set_empty(&s->returning) || !rank_set_empty(&s->overdue);
}

static bool
is_followed(const struct avail_pool *p)
{
	return p->involved || p->endangered || p->stored->saved != NULL;
}

/* Whether the pool's next answer is expected to differ. */
static bool
is_changing(const struct avail_step *s, const struct avail_pool *p)
{
	if (p->map.busy || avail_overlap(&s->draining, &p->map.used) ||
	    avail_overlap(&s->returning, &p->map.disabled))
		return true;
	if (keeps_reserved_ranks(s, p))
		return false;
	return p->endangered || p->degraded || p->map.degraded || p->data_at_risk;
}

struct avail_query_intervals
avail_query_intervals(const struct avail_step *s)
{
	uint64_t changing = 0, resting = 0;

	vec_foreach (&s->a->pools, p)
		if (is_followed(p))
			++*(is_changing(s, p) ? &changing : &resting);
	return (struct avail_query_intervals){
	    .changing_ms =
		MAX(s->moving ? QUERY_MOVING_MS : QUERY_STEADY_MS, changing * CHANGING_GAP_MS),
	    .resting_ms = MAX(QUERY_STEADY_MS, resting * RESTING_GAP_MS)};
}

bool
avail_needs_query(const struct avail_step *s, const struct avail_pool *p,
		  const struct avail_query_intervals *intervals)
{
	if (!s->watching && p->stored->saved == NULL)
		return false;
	if (!avail_may_retry(s, p->ended_ms, p->query_failures))
		return false;
	if (!avail_pool_is_current(s->a, p) && needs_current_map(s, p))
		return true;
	return is_followed(p) &&
	       s->in->now_ms - p->ended_ms >=
		   (is_changing(s, p) ? intervals->changing_ms : intervals->resting_ms);
}
