/*
 * Gives each pool the self_heal that treatment.c has chosen, one request at a time. Meanwhile it
 * pauses the exclusions of all pools.
 */
#include <assert.h>

#include "server/absence/machine_private.h"

#define CHANGES_AT_ONCE     32 /* poolquery limits the queries */
#define PROPERTIES_VALID_MS 120000

/* Whether the leader has delayed a rebuild that is due now. The engine does not start it by itself. */
static bool
needs_rebuild(const struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;

	if (saved == NULL || !saved->delayed)
		return false;
	if ((p->wanted & AVAIL_HEAL_REBUILD) == 0)
		return false;
	return p->map.degraded && !p->rebuilding;
}

/* Whether the pool may have stopped handling its queue of deaths, and may exclude again. */
static bool
needs_resume(const struct avail_step *s, const struct avail_pool *p)
{
	if (p->resumed || !p->has_quorum)
		return false;
	if (!s->in->pools_may_exclude)
		return false;
	if (s->pausing || s->in->exclusion == SYS_POOL_EXCLUSION_PAUSED)
		return false;
	if (p->must_wait)
		return false;
	if (s->in->exclusion == SYS_POOL_EXCLUSION_RESUMING)
		return true;
	return p->stored->saved != NULL && p->known;
}

/* ---- what is stored ---- */

/* The record lists the ranks that need no rebuild. In a whole pool, those are all that are out. */
static bool
has_outdated_record(struct avail_step *s, const struct avail_pool *p)
{
	_cleanup_(freep) char *disabled = NULL;
	AVAIL_RANKS(out);

	avail_out_ranks(s, p, &out);
	disabled = rank_set_wire_text(&out);
	avail_check(s, disabled != NULL ? 0 : -ENOMEM);
	return disabled != NULL && !p->map.degraded &&
	       !str_eq(disabled, p->stored->saved->disabled);
}

/* The record also keeps an administrator from giving `exclude` to a pool that must wait. */
static bool
must_save_policy(struct avail_step *s, const struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;

	if (saved == NULL)
		return p->wanted != p->own || p->delayed || p->data_at_risk;
	if (saved->self_heal != p->own)
		return true;
	if (!p->delayed)
		return false;
	return !saved->delayed || has_outdated_record(s, p);
}

static void
save_policy(struct avail_step *s, const struct avail_pool *p)
{
	struct avail_policy_change change = {.pool  = p->uuid,
					     .saved = ADMIN__SAVED_POOL_POLICY__INIT};
	AVAIL_RANKS(rebuilt);

	if (!p->map.degraded)
		avail_out_ranks(s, p, &rebuilt);
	change.saved.self_heal = p->own;
	change.saved.delayed   = p->delayed;
	change.saved.disabled  = rank_set_wire_text(&rebuilt);
	if (change.saved.disabled == NULL || vec_push(&s->out->policies, change) < 0) {
		free(change.saved.disabled);
		avail_check(s, -ENOMEM);
	}
}

/* Without the record, no later leader knows the pool's own value, or what it still owes the pool. */
static bool
may_drop_policy(const struct avail_step *s, const struct avail_pool *p)
{
	if (p->stored->saved == NULL)
		return false;
	if (p->must_wait || p->degraded)
		return false;
	assert(p->wanted == p->own);
	if (p->map.self_heal != p->own)
		return false;
	if (needs_rebuild(p))
		return false;
	return !needs_resume(s, p);
}

/* The pool's own value is saved before the first change, and dropped after the last. */
void
avail_store_policy(struct avail_step *s, struct avail_pool *p)
{
	struct avail_policy_change drop = {.pool = p->uuid, .drop = true};

	if (!avail_pool_is_current(s->a, p) || p->in_flight)
		return;
	if (must_save_policy(s, p))
		save_policy(s, p);
	else if (may_drop_policy(s, p))
		avail_check(s, vec_push(&s->out->policies, drop));
}

/* Returns why the pool could exclude a rank that it must keep, or NULL if it cannot. */
static const char *
reason_to_pause(const struct avail_step *s, const struct avail_pool *p)
{
	if (!p->has_quorum)
		return NULL;
	if (avail_pool_is_unexamined(s, p))
		return "a rank has gone, and a pool has not been examined since";
	if (p->must_wait && (p->map.self_heal & AVAIL_HEAL_EXCLUDE) != 0)
		return "a pool that must wait still has exclude in its self_heal";
	if (p->known)
		return NULL;
	if (rank_set_empty(&s->protected_ranks) && rank_set_empty(&s->overdue))
		return NULL;
	/* A saved policy means that an earlier leader has made the pool wait. */
	if (p->stored->saved != NULL)
		return NULL;
	if (p->asked || p->lacked_quorum)
		return "a pool that may have a rank in maintenance has not answered";
	return NULL;
}

/* Returns why no pool may exclude, or NULL. A pause lasts until each pool that must wait does. */
static const char *
find_pause_reason(const struct avail_step *s)
{
	if (s->pausing)
		return "it is not known yet which pools must wait";
	vec_foreach (&s->a->pools, p) {
		const char *reason = NULL;

		if (s->in->exclusion != SYS_POOL_EXCLUSION_PAUSED)
			reason = reason_to_pause(s, p);
		else if (!avail_pool_is_secured(s, p))
			reason = "a pool may still exclude a rank that it must keep";
		if (reason != NULL)
			return reason;
	}
	return NULL;
}

/* After a pause that may have stopped a pool, each must be resumed, also by a later leader. */
static bool
is_resuming(const struct avail_step *s)
{
	if (s->in->exclusion == SYS_POOL_EXCLUSION_PAUSED)
		return s->in->n_pools > 0 && s->a->owes_resume;
	if (s->in->exclusion != SYS_POOL_EXCLUSION_RESUMING)
		return false;
	vec_foreach (&s->a->pools, p)
		if (needs_resume(s, p))
			return true;
	vec_foreach (&s->a->bystanders, p)
		if (needs_resume(s, p))
			return true;
	return false;
}

/*
 * A pause in which no pool has asked has stopped none. That is known only to the leader that began it,
 * and not after an outage, when other servers have answered for it.
 */
static void
follow_pause(struct avail_step *s)
{
	struct avail *a = s->a;

	if (!a->has_stepped && s->in->exclusion != SYS_POOL_EXCLUSION_OPEN)
		a->owes_resume = true;
	a->has_stepped = true;
	vec_foreach (&s->items, x)
		a->owes_resume |= x->msg->kind == AVAIL_KIND(POWER_ON);
	if (s->in->exclusion != SYS_POOL_EXCLUSION_PAUSED && !s->pausing)
		return;
	a->paused_ms = s->in->now_ms;
	vec_foreach (&a->bystanders, p)
		p->resumed = false;
}

void
avail_decide_pause(struct avail_step *s)
{
	follow_pause(s);
	s->out->pause_reason = find_pause_reason(s);
	if (s->out->pause_reason != NULL)
		s->out->exclusion = SYS_POOL_EXCLUSION_PAUSED;
	else if (is_resuming(s))
		s->out->exclusion = SYS_POOL_EXCLUSION_RESUMING;
	else
		s->out->exclusion = SYS_POOL_EXCLUSION_OPEN;
	if (s->in->exclusion == SYS_POOL_EXCLUSION_RESUMING)
		s->a->owes_resume = s->out->exclusion != SYS_POOL_EXCLUSION_OPEN;
}

/* ---- requests ---- */

static const char *
targets_to_return(const struct avail_step *s, const struct avail_pool *p, uint32_t rank)
{
	vec_foreach (&s->items, x)
		if (x->state == AVAIL_STATE(REINTEGRATING) && rank_set_has(&x->ranks, rank))
			return avail_own_targets(x, p, rank);
	return "";
}

static void
send(struct avail_step *s, struct avail_pool *p, enum avail_request_kind kind,
     const struct rank_set *ranks)
{
	struct avail_request request = {.kind          = kind,
					.pool          = p->uuid,
					.self_heal     = p->wanted,
					.reason        = p->reason,
					.since_ms      = MAX(avail_epoch_ms(s), p->ended_ms),
					.lists_targets = s->lists_targets};

	/* Only the leader changes a self_heal that it has saved. The repeated queries still read it. */
	request.only_map = kind == AVAIL_POOL_QUERY && p->known && !p->stale &&
			   p->stored->saved != NULL && p->epoch != s->a->epoch &&
			   s->in->now_ms - p->properties_ms < PROPERTIES_VALID_MS;
	assert(!p->in_flight);
	assert(kind != AVAIL_POOL_SET_POLICY || p->stored->saved != NULL);
	assert(kind != AVAIL_POOL_EXCLUDE || (p->delayed && !p->must_wait));
	if (kind == AVAIL_POOL_REINTEGRATE) {
		assert(rank_set_count(ranks) == 1);
		p->offered_rank = ranks->v[0].lo;
		request.targets = targets_to_return(s, p, p->offered_rank);
	}
	if (!avail_request(s, request, ranks))
		return;
	p->in_flight      = true;
	p->request        = kind;
	p->request_epoch  = s->a->epoch;
	p->sent_self_heal = p->wanted;
	p->stale |= kind != AVAIL_POOL_QUERY && kind != AVAIL_POOL_RESUME;
	p->resumed &= kind != AVAIL_POOL_SET_POLICY;
}

/*
 * Adds a rank that the pool can reintegrate now. A drain that still runs must end first. A delayed
 * rebuild or the return of another rank also makes the pool busy, but does not block it.
 */
static void
find_returning(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	if (!avail_overlap(&p->map.disabled, &s->named))
		return;
	/* A reintegration reads from every rank, and would hide that the pool lacks two. */
	if (!p->map.single_copy && (!health_ranks_within(&p->map.used, &s->joined) ||
				    avail_overlap(&p->map.used, &s->a->hosts.dead)))
		return;
	vec_foreach (&s->items, x) {
		AVAIL_RANKS(ranks);

		if (x->state != AVAIL_STATE(REINTEGRATING) || !avail_has_converged(s, x->progress))
			continue;
		if (p->map.busy && !p->delayed && rank_set_empty(&p->accepted))
			continue;
		avail_lacking_ranks(s, x, p, &ranks);
		if (!rank_set_empty(&ranks) && !avail_must_restart_first(s, x)) {
			avail_check(s, rank_set_add(out, ranks.v[0].lo));
			return;
		}
	}
}

/* Returns AVAIL_POOL_QUERY if the pool needs no change. Adds the ranks of the change to *ranks. */
static enum avail_request_kind
choose_change(struct avail_step *s, const struct avail_pool *p, bool may_exclude,
	      struct rank_set *ranks)
{
	if (p->map.self_heal != p->wanted)
		return AVAIL_POOL_SET_POLICY;
	if (needs_rebuild(p))
		return AVAIL_POOL_REBUILD;
	if (may_exclude && p->delayed)
		avail_intersect(s, &s->excluding, &p->map.used, ranks);
	if (!rank_set_empty(ranks))
		return AVAIL_POOL_EXCLUDE;
	find_returning(s, p, ranks);
	if (!rank_set_empty(ranks))
		return AVAIL_POOL_REINTEGRATE;
	/* A rank stays in use while it is drained, so the map does not show that a drain runs. */
	if (p->drained_epoch != s->a->epoch)
		avail_intersect(s, &s->draining, &p->map.used, ranks);
	return rank_set_empty(ranks) ? AVAIL_POOL_QUERY : AVAIL_POOL_DRAIN;
}

/* Whether the database has what a later leader needs to undo the change. */
static bool
is_recorded(const struct avail_pool *p, enum avail_request_kind kind)
{
	if (p->stored->saved == NULL)
		return kind == AVAIL_POOL_REINTEGRATE || kind == AVAIL_POOL_DRAIN;
	return !p->delayed || p->stored->saved->delayed;
}

/* That is safe whatever the map is by now. The pool's own value was saved from a current answer. */
static bool
must_only_begin_to_wait(const struct avail_pool *p)
{
	return p->known && !p->stale && p->stored->saved != NULL && !p->delayed &&
	       p->stored->saved->self_heal == p->own &&
	       (p->map.self_heal & AVAIL_HEAL_EXCLUDE) != 0 &&
	       p->wanted == (p->map.self_heal & ~AVAIL_HEAL_EXCLUDE);
}

/* A change of the policy comes first, since it needs a resume of its own. */
static bool
is_resume_due(const struct avail_step *s, const struct avail_pool *p)
{
	return needs_resume(s, p) && !p->stale && (!p->known || p->map.self_heal == p->wanted) &&
	       avail_may_retry(s, p->changed_ms, p->change_failures);
}

/* What the requests of one step share. */
struct round {
	struct avail_query_intervals intervals;
	bool                         may_exclude;
	size_t                       changes; /* on their way */
};

static bool
is_changed_now(const struct avail_pool *p)
{
	return p->in_flight && p->request != AVAIL_POOL_QUERY;
}

/* Returns whether the pool needs a change. One that has to wait for its turn gets no query either. */
static bool
request_change(struct avail_step *s, struct avail_pool *p, const struct round *round)
{
	enum avail_request_kind kind = AVAIL_POOL_QUERY;
	AVAIL_RANKS(ranks);

	if (avail_pool_is_current(s->a, p))
		kind = choose_change(s, p, round->may_exclude, &ranks);
	else if (must_only_begin_to_wait(p))
		kind = AVAIL_POOL_SET_POLICY;
	if (kind == AVAIL_POOL_QUERY || !is_recorded(p, kind))
		return false;
	if (round->changes < CHANGES_AT_ONCE &&
	    avail_may_retry(s, p->changed_ms, p->change_failures))
		send(s, p, kind, &ranks);
	return true;
}

static void
request_pool(struct avail_step *s, struct avail_pool *p, const struct round *round)
{
	bool needs_query = avail_needs_query(s, p, &round->intervals);

	if (request_change(s, p, round))
		return;
	if (round->changes < CHANGES_AT_ONCE && is_resume_due(s, p) &&
	    (p->request != AVAIL_POOL_RESUME || !needs_query))
		send(s, p, AVAIL_POOL_RESUME, NULL);
	else if (needs_query)
		send(s, p, AVAIL_POOL_QUERY, &s->returning);
}

/* A degraded stop takes its ranks out of no pool unless all pools can spare them. */
static bool
all_can_spare(struct avail_step *s)
{
	if (rank_set_empty(&s->excluding) || !avail_hosts_are_current(s->a))
		return false;
	vec_foreach (&s->a->pools, p) {
		if (!p->known || p->epoch != s->a->epoch)
			return false;
		if (!avail_pool_can_spare(s, p))
			return false;
	}
	return true;
}

static void
request_pools(struct avail_step *s, struct round *round, bool have_failed)
{
	vec_foreach (&s->a->pools, p) {
		if (p->in_flight || !p->has_quorum || (p->change_failures > 0) != have_failed)
			continue;
		request_pool(s, p, round);
		round->changes += is_changed_now(p);
	}
	vec_foreach (&s->a->bystanders, p) {
		if (p->in_flight || round->changes >= CHANGES_AT_ONCE ||
		    (p->change_failures > 0) != have_failed || !is_resume_due(s, p))
			continue;
		send(s, p, AVAIL_POOL_RESUME, NULL);
		round->changes += is_changed_now(p);
	}
}

/* A change that has failed is repeated only when no other waits for its first turn. */
void
avail_request_pools(struct avail_step *s)
{
	struct round round = {avail_query_intervals(s), all_can_spare(s)};

	assert(!s->out->store);
	vec_foreach (&s->a->pools, p)
		round.changes += is_changed_now(p);
	vec_foreach (&s->a->bystanders, p)
		round.changes += is_changed_now(p);
	request_pools(s, &round, false);
	request_pools(s, &round, true);
}
