/* Brings each pool to its treatment, one request at a time, and keeps all pools safe meanwhile. */
#include "server/absence/machine_private.h"

#define REQUESTS_MAX    32 /* at once */
#define QUERY_MOVING_MS 500
#define QUERY_STEADY_MS 5000
#define RETRY_MS        500 /* doubles with each failure */
#define RETRY_DOUBLINGS 5

static bool
needs_rebuild(const struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;

	return saved != NULL && saved->delayed && (p->wanted & AVAIL_HEAL_REBUILD) != 0 &&
	       p->map.degraded && !p->rebuilding;
}

static bool
needs_resume(const struct avail_step *s, const struct avail_pool *p)
{
	if (p->resumed || !p->has_quorum || !s->in->pools_may_exclude || s->pausing ||
	    p->must_wait || s->in->exclusion == SYS_POOL_EXCLUSION_PAUSED)
		return false;
	return s->in->exclusion == SYS_POOL_EXCLUSION_RESUMING ||
	       (p->stored->saved != NULL && p->known);
}

/* ---- what is stored ---- */

/* A whole pool has rebuilt exactly the ranks that it lacks now. */
static bool
has_outdated_record(struct avail_step *s, const struct avail_pool *p)
{
	_cleanup_(freep) char *disabled = rank_set_wire_text(&p->map.disabled);

	avail_check(s, disabled != NULL ? 0 : -ENOMEM);
	return disabled != NULL && !p->map.degraded &&
	       !str_eq(disabled, p->stored->saved->disabled);
}

/*
 * The pool's own value is saved before the first change, and dropped after the last. The record also
 * keeps an administrator from giving `exclude` to a pool that waits.
 */
void
avail_store_policy(struct avail_step *s, struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved  = p->stored->saved;
	struct avail_policy_change    change = {.pool  = p->uuid,
						.saved = ADMIN__SAVED_POOL_POLICY__INIT};

	if (!avail_pool_is_current(s->a, p) || p->in_flight)
		return;
	if (saved == NULL ? p->wanted != p->own || p->delayed || p->data_at_risk
			  : saved->self_heal != p->own ||
				(p->delayed && (!saved->delayed || has_outdated_record(s, p)))) {
		AVAIL_RANKS(rebuilt);

		if (!p->map.degraded)
			avail_check(s, rank_set_copy(&rebuilt, &p->map.disabled));
		change.saved.self_heal = p->own;
		change.saved.delayed   = p->delayed;
		change.saved.disabled  = rank_set_wire_text(&rebuilt);
		if (change.saved.disabled == NULL || vec_push(&s->out->policies, change) < 0) {
			free(change.saved.disabled);
			avail_check(s, -ENOMEM);
		}
	} else if (saved != NULL && !p->must_wait && !p->degraded && p->map.self_heal == p->own &&
		   !needs_rebuild(p) && !needs_resume(s, p)) {
		change.drop = true;
		avail_check(s, vec_push(&s->out->policies, change));
	}
}

/* Whether the pool is known to be, or may have become, able to exclude a rank that it must keep. */
static bool
is_exposed(const struct avail_step *s, const struct avail_pool *p)
{
	if (!p->has_quorum)
		return false;
	if (avail_pool_is_unexamined(s, p))
		return true;
	if (p->known)
		return p->must_wait && (p->map.self_heal & AVAIL_HEAL_EXCLUDE) != 0;
	if (rank_set_empty(&s->protected_ranks) && rank_set_empty(&s->overdue))
		return false;
	return p->stored->saved == NULL && (p->asked || p->lacked_quorum);
}

/* No pool may exclude until each pool that must keep a rank is held. */
enum sys_pool_exclusion
avail_next_exclusion(const struct avail_step *s)
{
	bool paused = s->in->exclusion == SYS_POOL_EXCLUSION_PAUSED, resuming = paused;

	if (s->pausing)
		return SYS_POOL_EXCLUSION_PAUSED;
	vec_foreach (&s->a->pools, p) {
		if (paused ? !avail_pool_is_secured(s, p) : is_exposed(s, p))
			return SYS_POOL_EXCLUSION_PAUSED;
		resuming |= s->in->exclusion == SYS_POOL_EXCLUSION_RESUMING && needs_resume(s, p);
	}
	return resuming && s->in->n_pools > 0 ? SYS_POOL_EXCLUSION_RESUMING
					      : SYS_POOL_EXCLUSION_OPEN;
}

/* ---- requests ---- */

static bool
has_waited(const struct avail_step *s, uint64_t since_ms, unsigned failures)
{
	return failures == 0 ||
	       s->in->now_ms - since_ms >= (uint64_t)RETRY_MS
					       << MIN(failures - 1, (unsigned)RETRY_DOUBLINGS);
}

static void
send(struct avail_step *s, struct avail_pool *p, enum avail_request_kind kind,
     const struct rank_set *ranks)
{
	struct avail_request request = {.kind = kind, .pool = p->uuid, .self_heal = p->wanted};

	if (!avail_request(s, request, ranks))
		return;
	p->in_flight     = true;
	p->request       = kind;
	p->request_epoch = s->a->epoch;
	p->stale |= kind != AVAIL_POOL_QUERY && kind != AVAIL_POOL_RESUME;
	p->resumed &= kind != AVAIL_POOL_SET_POLICY;
}

/* A drain that still runs must end first. A delayed rebuild counts as busy too, but gives way. */
static void
find_returning(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	if (!avail_overlap(&p->map.disabled, &s->named))
		return;
	/* A reintegration reads from every rank, and would hide that the pool lacks two. */
	if (!p->map.single_copy && (!health_ranks_within(&p->map.enabled, &s->joined) ||
				    avail_overlap(&p->map.enabled, &s->a->hosts.dead)))
		return;
	vec_foreach (&s->items, x) {
		AVAIL_RANKS(ranks);

		if (x->state != AVAIL_STATE(REINTEGRATING) ||
		    !avail_has_converged(s, x->progress) || (p->map.busy && !p->delayed))
			continue;
		avail_own_ranks(s, x, p, &ranks);
		avail_intersect(s, &ranks, &p->map.disabled, out);
	}
}

/* Returns whether the pool needs a change. */
static bool
request_change(struct avail_step *s, struct avail_pool *p, bool may_exclude)
{
	enum avail_request_kind kind;
	AVAIL_RANKS(ranks);

	if (may_exclude && p->delayed)
		avail_intersect(s, &s->excluding, &p->map.enabled, &ranks);
	kind = AVAIL_POOL_EXCLUDE;
	if (rank_set_empty(&ranks)) {
		find_returning(s, p, &ranks);
		kind = AVAIL_POOL_REINTEGRATE;
	}
	/* A rank that is being drained stays enabled. */
	if (rank_set_empty(&ranks) && p->drained_epoch != s->a->epoch) {
		avail_intersect(s, &s->draining, &p->map.enabled, &ranks);
		kind = AVAIL_POOL_DRAIN;
	}
	if (p->map.self_heal != p->wanted)
		kind = AVAIL_POOL_SET_POLICY;
	else if (needs_rebuild(p))
		kind = AVAIL_POOL_REBUILD;
	else if (rank_set_empty(&ranks))
		return false;
	/* Without the saved value, the change could not be undone. */
	if (p->stored->saved == NULL ? kind != AVAIL_POOL_REINTEGRATE && kind != AVAIL_POOL_DRAIN
				     : p->delayed && !p->stored->saved->delayed)
		return false;
	if (has_waited(s, p->changed_ms, p->change_failures))
		send(s, p, kind, &ranks);
	return true;
}

static bool
needs_query(const struct avail_step *s, const struct avail_pool *p)
{
	if ((!s->watching && p->stored->saved == NULL) ||
	    !has_waited(s, p->ended_ms, p->query_failures))
		return false;
	if (!avail_pool_is_current(s->a, p))
		return true;
	return (p->involved || p->endangered || p->stored->saved != NULL) &&
	       s->in->now_ms - p->ended_ms >= (s->moving ? QUERY_MOVING_MS : QUERY_STEADY_MS);
}

static void
request_pool(struct avail_step *s, struct avail_pool *p, bool may_exclude)
{
	if (avail_pool_is_current(s->a, p) && request_change(s, p, may_exclude))
		return;
	if (needs_resume(s, p) && !p->stale && has_waited(s, p->changed_ms, p->change_failures) &&
	    (p->request != AVAIL_POOL_RESUME || !needs_query(s, p)))
		send(s, p, AVAIL_POOL_RESUME, NULL);
	else if (needs_query(s, p))
		send(s, p, AVAIL_POOL_QUERY, &s->returning);
}

void
avail_request_pools(struct avail_step *s)
{
	size_t in_flight   = 0;
	bool   may_exclude = !rank_set_empty(&s->excluding) && avail_hosts_are_current(s->a);

	/* A rank leaves no pool unless all can spare it. */
	vec_foreach (&s->a->pools, p) {
		in_flight += p->in_flight;
		may_exclude = may_exclude && p->known && p->epoch == s->a->epoch &&
			      avail_pool_can_spare(s, p);
	}
	vec_foreach (&s->a->pools, p) {
		if (p->in_flight || !p->has_quorum || in_flight >= REQUESTS_MAX)
			continue;
		request_pool(s, p, may_exclude);
		in_flight += p->in_flight;
	}
}
