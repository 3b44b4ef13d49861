/* The states in which ranks leave service: by a hold, degraded, or by a drain. */
#include <assert.h>
#include <stdio.h>

#include "health/rank_sets.h"
#include "server/absence/machine_private.h"

#define SECURE_MS          30000 /* for the pools to start waiting */
#define SPREAD_MS          5000  /* active clients fetch the new map while the ranks still answer */
#define DRAIN_TRIES        3
#define FORCED_CREATION_MS 30000 /* a forced stop waits no longer for a creation */

#define OR_FORCE ", and --force accepts the damage"
#define OR_FORCED_DRAIN                                                                            \
	", and a drain by " CMD_NAME(                                                              \
	    "dmg system maintenance enter --drain --force") " accepts the damage"

/* Refuses the stop. A host that was running returns to service, and a held one stays held. */
static void
refuse(struct avail_step *s, struct avail_item *x, const char *why, const char *advice)
{
	avail_append(s, x, &x->msg->error, "nothing was stopped: %s%s", why, advice);
	if (x->msg->was_held) {
		x->msg->was_held = x->msg->degrade = false;
		x->msg->stopped                    = true;
	}
	if (x->msg->stopped || reservation_is_drain(x->msg))
		avail_move(x, AVAIL_STATE(RESERVED));
	else
		avail_begin_return(x);
}

/*
 * Whether a pool is being created on the ranks, or is about to add them to its map. The reservation
 * keeps further such requests off them, and each has a time limit, so this wait ends.
 */
static bool
awaits_creation(const struct avail_step *s, struct avail_item *x)
{
	if (!avail_overlap(&x->ranks, &s->in->creating))
		return false;
	if (x->msg->force && avail_elapsed_ms(s, x) >= FORCED_CREATION_MS)
		return false;
	x->progress->moved_ms     = s->in->now_ms;
	x->progress->awaited_pool = true;
	return true;
}

/* Whether a pool may have got the ranks after the facts by which the request was admitted. */
static bool
has_unjudged_pool(const struct avail_step *s, const struct avail_item *x)
{
	for (size_t i = 0; i < s->in->n_pools; i++) {
		const struct avail_stored_pool *p = &s->in->pools[i];

		if (p->new_until_wall_ms > x->msg->begin_ms &&
		    (p->extent == NULL || avail_overlap(&x->ranks, p->extent)))
			return true;
	}
	return x->progress->awaited_pool || avail_overlap(&x->ranks, &s->in->unfinished);
}

static bool
is_getting_own_policy(const struct avail_pool *p)
{
	return p->stored->saved != NULL && !p->must_wait && !p->degraded;
}

/* A drain may replace a hold. Until the hold's policy is gone, a pool seems to wait for other ranks. */
static bool
awaits_policies(const struct avail_step *s, const struct avail_item *x)
{
	vec_foreach (&s->a->pools, p)
		if (avail_may_use(p, x) && is_getting_own_policy(p))
			return avail_stalled_ms(s, x) < SECURE_MS;
	return false;
}

/* Whether the pools that the admission has left out can be drained too. */
static bool
may_drain_new_pools(struct avail_step *s, struct avail_item *x)
{
	enum avail_verdict verdict;

	if (awaits_creation(s, x))
		return false;
	if (!has_unjudged_pool(s, x))
		return true;
	verdict = awaits_policies(s, x) ? AVAIL_WAIT : avail_may_stop(s, x, &x->ranks);
	if (verdict == AVAIL_REFUSE) {
		avail_append(s, x, &x->msg->error, "the drain has not begun: %s",
			     x->progress->error);
		x->msg->drive = false;
	}
	return verdict == AVAIL_GO;
}

/* As after any failure of a drain the host stays reserved, since an earlier try may have moved data. */
void
avail_begin_drain(struct avail_step *s, struct avail_item *x)
{
	_cleanup_(strbuf_fini) struct strbuf why = STRBUF_INIT;
	enum avail_writes                    writes;

	if (!may_drain_new_pools(s, x))
		return;
	writes = avail_judge_writes(s, x, &why);
	if (writes == AVAIL_WRITES_AT_RISK) {
		avail_append(s, x, &x->msg->error, "the drain has not begun: %s%s",
			     strbuf_str(&why),
			     reservation_is_removal(x->msg) ? OR_FORCED_DRAIN : OR_FORCE);
		x->msg->drive = false;
	} else if (writes == AVAIL_WRITES_FORCED) {
		avail_move_because(x, AVAIL_STATE(DRAINING_POOLS),
				   "--force accepts the damage to recent writes");
	} else if (writes == AVAIL_WRITES_SAFE) {
		avail_move(x, AVAIL_STATE(DRAINING_POOLS));
	}
}

static void
forget_targets(Admin__PoolRanks *before, uint32_t rank)
{
	for (size_t i = before->n_in_use; i-- > 0;)
		if (before->in_use[i]->rank == rank) {
			admin__rank_targets__free_unpacked(before->in_use[i], NULL);
			before->in_use[i] = before->in_use[--before->n_in_use];
		}
}

/*
 * A reintegration that was on its way at the admission can give a pool ranks back. The reservation
 * then takes them out, so its return must not take them for excluded before.
 */
static void
update_disabled_before(struct avail_step *s, struct avail_item *x)
{
	for (size_t i = 0; i < x->msg->n_disabled_before; i++) {
		Admin__PoolRanks        *before = x->msg->disabled_before[i];
		const struct avail_pool *p;
		struct uuid              uuid;
		AVAIL_RANKS(ranks);
		AVAIL_RANKS(used);

		(void)snprintf(uuid.s, sizeof(uuid.s), "%s", before->uuid);
		p = avail_find_pool(s->a, &uuid);
		if (p == NULL || !avail_pool_is_current(s->a, p) ||
		    rank_set_parse(&ranks, before->ranks, NULL) < 0)
			continue;
		avail_intersect(s, &ranks, &p->map.used, &used);
		for (uint64_t rank = 0; rank_set_next(&used, &rank); rank++) {
			if (rank_set_has(&p->map.disabled, (uint32_t)rank) &&
			    reservation_targets_before(before, (uint32_t)rank) != NULL)
				continue;
			forget_targets(before, (uint32_t)rank);
			avail_check(s, rank_set_del(&ranks, (uint32_t)rank));
			avail_set_ranks(s, x, &before->ranks, &ranks);
		}
	}
}

/* An exclusion from the system does not take a rank out of a pool that is draining it. */
static bool
uses_excluded_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	AVAIL_RANKS(excluded);

	avail_check(s, health_ranks_among(x->msg->ranks, &s->admin_excluded, &excluded));
	return avail_overlap(&excluded, &p->map.used);
}

/* Returns why the drain of this pool is not complete, or NULL if it needs nothing on the ranks. */
static const char *
drain_obstacle(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	if (!avail_pool_is_current(s->a, p))
		return "does not answer";
	if (uses_excluded_ranks(s, x, p))
		return "still uses ranks that are excluded from the system";
	if (!avail_may_use(p, x))
		return NULL;
	if (avail_overlap(&x->ranks, &p->map.used))
		return "still uses the ranks";
	if (p->map.busy)
		return "is rebuilding";
	if (is_getting_own_policy(p))
		return "has not got its own self_heal back yet";
	if (p->map.degraded && !p->map.single_copy)
		return "is degraded";
	return NULL;
}

/* From here on the host may be shut down, and its storage erased. */
static void
complete_drain(const struct avail_step *s, struct avail_item *x)
{
	vec_foreach (&s->a->pools, p) {
		assert(avail_pool_is_current(s->a, p));
		assert(!avail_overlap(&x->ranks, &p->map.used));
	}
	x->msg->phase = ADMIN__RESERVATION__PHASE__DRAINED;
	avail_move_because(x, AVAIL_STATE(CHECKING),
			   "all pools have answered, and none has data on its ranks");
}

/* A pool refuses to drain a rank that it is still filling, so only a refusal at rest counts. */
static bool
refuses_drain(const struct avail_item *x, const struct avail_pool *p)
{
	return p->change_failures >= DRAIN_TRIES && p->changed_ms >= x->progress->since_ms &&
	       !p->map.busy && p->changed_ms >= p->progress_ms;
}

/* Its rebuild stays busy without progress, perhaps until the ranks return. */
static bool
waits_for_failed_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	AVAIL_RANKS(used);

	if (!p->known || !p->map.busy || p->map.single_copy)
		return false;
	avail_intersect(s, &x->ranks, &p->map.used, &used);
	return !health_ranks_within(&used, &s->joined) || avail_overlap(&used, &s->a->hosts.dead);
}

static void
note_blocked(struct avail_step *s, struct avail_item *x, const struct avail_pool *p)
{
	if (!str_empty(x->msg->note))
		return;
	avail_append(s, x, &x->msg->note,
		     "its ranks have failed during the drain, and the clients of pool %s block",
		     p->stored->name);
	x->has_stalled = true;
}

void
avail_in_draining(struct avail_step *s, struct avail_item *x)
{
	struct avail_progress   *progress = x->progress;
	const struct avail_pool *pending = NULL, *slowest = NULL, *blocked = NULL;

	update_disabled_before(s, x);
	vec_foreach (&s->a->pools, p) {
		if (drain_obstacle(s, x, p) == NULL)
			continue;
		slowest = avail_slower(slowest, p);
		if (waits_for_failed_ranks(s, x, p))
			blocked = p;
		if (pending == NULL || !refuses_drain(x, pending))
			pending = p;
		if (avail_pool_is_current(s->a, p) && p->map.busy && p->query_failures == 0)
			progress->moved_ms = s->in->now_ms;
	}
	if (pending == NULL) {
		complete_drain(s, x);
	} else if (refuses_drain(x, pending)) {
		avail_append(s, x, &x->msg->error, "the drain has failed: pool %s refuses it: %s",
			     pending->stored->name, pending->error ?: "no reason is known");
		avail_move(x, AVAIL_STATE(RESERVED));
	} else if (MIN(s->in->now_ms - progress->moved_ms, avail_stalled_ms(s, x)) >=
		   s->in->times.change_ms) {
		avail_append(s, x, &x->msg->error,
			     "the drain has not finished: pool %s %s; " MARK_FIX
			     "see " CMD_NAME("dmg system health"),
			     pending->stored->name, drain_obstacle(s, x, pending));
		avail_move(x, AVAIL_STATE(RESERVED));
	} else if (blocked != NULL) {
		note_blocked(s, x, blocked);
	} else {
		avail_note_stall(s, x, slowest);
	}
}

static bool
needs_check(const Admin__Reservation *msg)
{
	/* The plan of a rolling restart has checked its step, but a drain can take hours. */
	if (msg->kind == AVAIL_KIND(RESTART))
		return reservation_is_drain(msg);
	if (msg->degrade || reservation_is_drain(msg))
		return true;
	/* --force overrides every reason against a hold. */
	return !msg->force;
}

/* Whether a step of a removal runs that was chosen without this host's verdict. */
static bool
awaits_removal_step(const struct avail_step *s, struct avail_item *x)
{
	vec_foreach (&s->items, other) {
		Admin__Reservation__State state = other->msg->state;

		if (!reservation_removes_in_steps(other->msg) || !avail_is_stopping(other->msg) ||
		    state == AVAIL_STATE(DRAINING_POOLS) || state == AVAIL_STATE(CHECKING))
			continue;
		if (other->state == AVAIL_STATE(CHECKING) &&
		    other->progress->request == x->progress->request)
			continue;
		x->progress->moved_ms     = s->in->now_ms;
		x->progress->awaited_step = true;
		return true;
	}
	return false;
}

/* One step runs at a time, because each is chosen on the services that the previous one has left. */
static enum avail_verdict
may_remove_now(struct avail_step *s, struct avail_item *x)
{
	struct avail_progress *p = x->progress;
	enum avail_verdict     verdict =
            awaits_removal_step(s, x) ? AVAIL_WAIT : avail_may_stop(s, x, &x->ranks);

	if (verdict != AVAIL_GO || rank_set_empty(&p->chosen) ||
	    health_ranks_within(&x->ranks, &p->chosen))
		return verdict;
	p->verdict = AVAIL_WAIT;
	return AVAIL_WAIT;
}

void
avail_in_checking(struct avail_step *s, struct avail_item *x)
{
	bool               checks = needs_check(x->msg);
	enum avail_verdict verdict;
	const char        *reason =
            checks ? "its ranks may stop" : "the stop is forced, or part of a rolling restart";

	if (awaits_creation(s, x))
		return;
	if (reservation_removes_in_steps(x->msg))
		verdict = may_remove_now(s, x);
	else
		verdict = checks ? avail_may_stop(s, x, &x->ranks) : AVAIL_GO;
	if (verdict == AVAIL_WAIT)
		return;
	if (verdict == AVAIL_REFUSE) {
		refuse(s, x, x->progress->error, "");
		return;
	}
	assert(verdict == AVAIL_GO);
	if (!reservation_is_drain(x->msg))
		avail_move_because(x, AVAIL_STATE(FLUSHING), reason);
	else if (reservation_removes_in_steps(x->msg))
		avail_move_because(x, AVAIL_STATE(RESIGNING), reason);
	else
		avail_move_because(x, AVAIL_STATE(STOPPING), reason);
}

void
avail_in_flushing(struct avail_step *s, struct avail_item *x)
{
	_cleanup_(strbuf_fini) struct strbuf why    = STRBUF_INIT;
	const struct avail_pool             *silent = NULL;
	enum avail_writes                    writes;

	vec_foreach (&s->a->pools, p)
		if (!x->msg->degrade && !avail_pool_is_secured(s, p))
			silent = p;
	if (silent != NULL && avail_stalled_ms(s, x) < SECURE_MS &&
	    avail_overlap(&x->ranks, &s->joined) && avail_overlap(&x->ranks, &s->a->hosts.running))
		return;
	writes = avail_judge_writes(s, x, &why);
	if (writes == AVAIL_WRITES_WAIT)
		return;
	if (writes == AVAIL_WRITES_AT_RISK) {
		refuse(s, x, strbuf_str(&why), OR_FORCE);
		return;
	}
	if (why.len > 0)
		avail_append(s, x, &x->msg->note, "%s%s",
			     writes == AVAIL_WRITES_FORCED ? "overridden by --force: " : "",
			     strbuf_str(&why));
	if (silent != NULL && avail_stalled_ms(s, x) >= SECURE_MS)
		avail_append(s, x, &x->msg->note,
			     "no pool excludes a failed rank for now: pool %s has not confirmed "
			     "that it waits for the ranks",
			     silent->stored->name);
	avail_move(x, x->msg->degrade ? AVAIL_STATE(EXCLUDING) : AVAIL_STATE(STOPPING));
}

static bool
is_current(const struct avail_step *s, const struct avail_pool *p)
{
	return avail_pool_is_current(s->a, p) && avail_hosts_are_current(s->a);
}

/* Whether the degraded stop must be refused because of this pool. */
static bool
needs_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	if (!is_current(s, p) || !avail_may_use(p, x))
		return false;
	/* A repeated command finds the ranks stopped already. */
	if (x->msg->stopped)
		return false;
	return !avail_pool_can_spare(s, p);
}

/* All pools have excluded the ranks. They stop when the clients have had time to learn that. */
static void
stop_when_spread(struct avail_step *s, struct avail_item *x)
{
	bool     used    = false;
	uint64_t wait_ms = SPREAD_MS;

	vec_foreach (&s->a->pools, p) {
		assert(is_current(s, p));
		assert(!avail_overlap(&x->ranks, &p->map.used));
		used |= p->degraded;
		if (p->degraded && p->had_queued_death)
			wait_ms = s->in->times.queue_ms;
	}
	if (used && x->progress->excluded_ms == 0)
		x->progress->excluded_ms = s->in->now_ms;
	else if (!used || s->in->now_ms - x->progress->excluded_ms >= wait_ms)
		avail_move_because(x, AVAIL_STATE(STOPPING), "no pool uses its ranks any more");
}

void
avail_in_excluding(struct avail_step *s, struct avail_item *x)
{
	const struct avail_pool *pending = NULL;

	update_disabled_before(s, x);
	vec_foreach (&s->a->pools, p) {
		if (needs_ranks(s, x, p)) {
			avail_append(s, x, &x->msg->error,
				     "nothing was stopped: pool %s cannot do without the ranks",
				     p->stored->name);
			avail_move(x, AVAIL_STATE(RESERVED));
			return;
		}
		if (!is_current(s, p) || avail_overlap(&x->ranks, &p->map.used))
			pending = p;
	}
	if (pending == NULL) {
		stop_when_spread(s, x);
	} else if (avail_stalled_ms(s, x) >= s->in->times.change_ms) {
		avail_append(s, x, &x->msg->error,
			     "nothing was stopped: pool %s has not excluded the ranks: %s",
			     pending->stored->name, pending->error ?: "it does not answer");
		avail_move(x, AVAIL_STATE(RESERVED));
	}
}

/* From here on the plan need not restart these ranks again. */
static void
record_in_plan(struct avail_step *s, const struct avail_item *x)
{
	vec_foreach (&s->items, plan) {
		AVAIL_RANKS(ranks);

		if (plan->msg->kind != AVAIL_KIND(ROLLING_RESTART))
			continue;
		if (rank_set_parse(&ranks, plan->msg->restarted, NULL) == -ENOMEM)
			avail_check(s, -ENOMEM);
		avail_check(s, rank_set_merge(&ranks, &x->ranks));
		avail_set_ranks(s, plan, &plan->msg->restarted, &ranks);
	}
}

/* Returns whether the stop or the start of the ranks has failed. */
bool
avail_report_request(struct avail_step *s, struct avail_item *x, const char *verb)
{
	const struct avail_progress *p       = x->progress;
	_cleanup_(freep) char       *silent  = rank_set_text(&p->silent);
	bool                         restart = x->msg->kind == AVAIL_KIND(RESTART);

	if (p->error != NULL)
		avail_append(s, x, &x->msg->error, "%s", p->error);
	else if (!rank_set_empty(&p->silent))
		avail_append(s, x, restart ? &x->msg->error : &x->msg->note,
			     "ranks %s were not %s: %s does not answer", silent ?: "?", verb,
			     x->msg->name);
	return p->error != NULL || (restart && !rank_set_empty(&p->silent));
}

void
avail_finish_stop(struct avail_item *x)
{
	bool evicts =
	    reservation_is_drain(x->msg) ? x->msg->drive : x->msg->degrade && !x->msg->stopped;

	if (evicts && x->state != AVAIL_STATE(EVICTING)) {
		avail_move(x, AVAIL_STATE(EVICTING));
		return;
	}
	x->msg->stopped = true;
	avail_move(x, AVAIL_STATE(RESERVED));
}

/* A host that does not answer the leader may still serve clients, until the engines miss it too. */
static bool
may_still_run(struct avail_step *s, const struct avail_item *x)
{
	AVAIL_RANKS(ranks);

	avail_intersect(s, &x->progress->silent, &s->joined, &ranks);
	if (rank_set_empty(&ranks))
		return false;
	/* The pools no longer need the ranks. */
	if (!avail_protects_ranks(x))
		return false;
	if (x->msg->force)
		return false;
	/* A silent host fails the step anyway; see avail_report_request(). */
	if (x->msg->kind == AVAIL_KIND(RESTART))
		return false;
	if (!avail_hosts_are_current(s->a))
		return true;
	/* No engine is left that could declare them dead. */
	if (rank_set_empty(&s->a->hosts.running))
		return false;
	return !health_ranks_within(&ranks, &s->a->hosts.dead);
}

void
avail_in_stopping(struct avail_step *s, struct avail_item *x)
{
	if (!x->progress->answered)
		return;
	if (x->progress->error == NULL && may_still_run(s, x)) {
		if (avail_elapsed_ms(s, x) < s->in->times.detect_ms)
			return;
		avail_append(s, x, &x->msg->error,
			     "%s must not be shut down: the leader cannot reach it, and its ranks "
			     "may still run; check the network between them or, if health reports "
			     "STORAGE_FAILED, follow \"A disk hangs\" in docs/troubleshooting.md",
			     x->msg->name);
		avail_move(x, AVAIL_STATE(RESERVED));
	} else if (avail_report_request(s, x, "stopped")) {
		avail_move(x, AVAIL_STATE(RESERVED));
	} else if (x->msg->kind == AVAIL_KIND(RESTART)) {
		record_in_plan(s, x);
		avail_move(x, AVAIL_STATE(RESTARTING));
	} else {
		avail_finish_stop(x);
	}
}

/* A pool that has drained the ranks moves its service replicas off them. */
static bool
keeps_replica(const struct avail_item *x, const struct avail_pool *p)
{
	for (size_t i = 0; i < p->stored->n_service_ranks; i++)
		if (rank_set_has(&x->ranks, p->stored->service_ranks[i]))
			return true;
	return false;
}

/*
 * Whether the pool has not evicted the ranks yet. The version of its map rises when it does. A pool
 * that had queued their deaths during a hold has evicted them before the stop.
 */
static bool
keeps_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	AVAIL_RANKS(ranks);

	if (reservation_is_drain(x->msg))
		return keeps_replica(x, p);
	if (p->had_queued_death)
		return false;
	if (!p->known)
		return true;
	avail_own_ranks(s, x, p, &ranks);
	if (rank_set_empty(&ranks))
		return false;
	/* A new leader does not know the version from before. */
	if (p->excluded_version == 0)
		return true;
	return p->map.version <= p->excluded_version;
}

void
avail_in_evicting(struct avail_step *s, struct avail_item *x)
{
	const struct avail_pool *pending = NULL;
	bool                     drained = reservation_is_drain(x->msg);

	vec_foreach (&s->a->pools, p)
		if (keeps_ranks(s, x, p))
			pending = p;
	if ((pending != NULL || (!drained && !x->progress->answered)) &&
	    avail_stalled_ms(s, x) < (drained ? s->in->times.change_ms : s->in->times.evict_ms))
		return;
	if (pending != NULL)
		avail_append(s, x, &x->msg->note,
			     drained ? "pool %s still has a service replica on the ranks"
				     : "it is not known whether pool %s takes new clients",
			     pending->stored->name);
	if (x->msg->kind == AVAIL_KIND(REMOVAL) && x->msg->drive)
		avail_move_because(x, AVAIL_STATE(REMOVING), "its ranks are drained and stopped");
	else
		avail_finish_stop(x);
}

/* A removal that succeeds deletes the reservation itself. */
void
avail_in_removal(struct avail_step *s, struct avail_item *x)
{
	if (!x->progress->answered)
		return;
	if (x->progress->error != NULL)
		avail_append(s, x, &x->msg->error, "%s", x->progress->error);
	if (x->progress->error == NULL && x->state == AVAIL_STATE(RESIGNING))
		avail_move_because(x, AVAIL_STATE(STOPPING),
				   "the host has no replica of the database");
	else
		avail_move(x, AVAIL_STATE(RESERVED));
}

/* Replicas are removed one at a time, and those of dead hosts first, so that a quorum remains. */
static bool
may_resign(const struct avail_step *s, const struct avail_item *x)
{
	vec_foreach (&s->items, other) {
		if (other == x || other->state != AVAIL_STATE(RESIGNING))
			continue;
		if (other->progress->request != 0)
			return false;
		if (avail_overlap(&x->ranks, &s->joined) &&
		    !avail_overlap(&other->ranks, &s->joined))
			return false;
	}
	return true;
}

void
avail_request_ranks(struct avail_step *s, struct avail_item *x)
{
	struct avail_request request = {.id = s->a->requests + 1, .name = x->msg->name};
	AVAIL_RANKS(ranks);

	assert(!s->out->store);
	if (x->state == AVAIL_STATE(STOPPING))
		request.kind = x->msg->kind != AVAIL_KIND(RESTART) && !avail_protects_ranks(x)
				   ? AVAIL_RANKS_RETIRE
				   : AVAIL_RANKS_STOP;
	else if (x->state == AVAIL_STATE(EVICTING) && !reservation_is_drain(x->msg))
		request.kind = AVAIL_RANKS_EXCLUDE;
	else if (x->state == AVAIL_STATE(RESIGNING) && may_resign(s, x))
		request.kind = AVAIL_REMOVE_REPLICA;
	else if (x->state == AVAIL_STATE(REMOVING))
		request.kind = AVAIL_REMOVE_HOST;
	else if (x->progress->restart == AVAIL_RESTART_STOPPING)
		request.kind = AVAIL_RANKS_STOP;
	else if (x->state == AVAIL_STATE(RESTARTING) || x->state == AVAIL_STATE(EXPIRED) ||
		 x->progress->restart == AVAIL_RESTART_STARTING)
		request.kind = AVAIL_RANKS_START;
	else
		return;
	avail_check(s, rank_set_copy(&ranks, &x->ranks));
	/* Such a rank had gone before the wait began, perhaps by a crash or by command. */
	if (x->msg->kind == AVAIL_KIND(POWER_ON))
		avail_subtract(s, &ranks, &s->excluded);
	if (x->progress->request == 0 && avail_request(s, request, &ranks))
		x->progress->request = ++s->a->requests;
}
