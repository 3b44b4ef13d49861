/*
 * Decides which self_heal each pool must have. A pool service excludes all ranks in its queue of
 * deaths or none, so a pool that must keep one rank has to wait: it loses `exclude`. It must keep a
 * protected rank, and absent ranks that exceed its redundancy. A pool that goes on without a rank
 * during a degraded stop gets `delay_rebuild`. Every other pool keeps its own value.
 */
#include <assert.h>

#include "server/absence/machine_private.h"

struct domain_view {
	const struct sys_members        *members;
	const struct sys_former_domains *former; /* NULL: the present domains */
	const struct uuid               *pool;
};

static const char *
domain_of(uint32_t rank, const void *arg)
{
	const struct domain_view *v = arg;

	return sys_domain_in_pool(v->former, sys_members_by_rank(v->members, rank), v->pool);
}

/* By the present fault domains or by those that the pool has kept, whichever gives more. */
static size_t
failed_domains(struct avail_step *s, const struct avail_pool *p, const struct rank_set *ranks)
{
	struct domain_view view    = {&s->in->members, NULL, &p->uuid};
	size_t             present = 0, kept = 0;

	avail_check(s, health_count_domains(ranks, domain_of, &view, &present));
	view.former = s->in->former_domains;
	if (view.former != NULL && view.former->ranks.n > 0)
		avail_check(s, health_count_domains(ranks, domain_of, &view, &kept));
	return MAX(present, kept);
}

static void
remove_text(struct avail_step *s, struct rank_set *set, const char *text)
{
	AVAIL_RANKS(other);

	if (rank_set_parse(&other, text, NULL) == -ENOMEM)
		avail_check(s, -ENOMEM);
	avail_subtract(s, set, &other);
}

void
avail_own_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p,
		struct rank_set *out)
{
	const Admin__PoolRanks *before = reservation_disabled_before(x->msg, p->uuid.s);
	AVAIL_RANKS(ranks);

	avail_intersect(s, &x->ranks, &p->map.used, &ranks);
	avail_intersect(s, &x->ranks, &p->map.disabled, &ranks);
	if (before != NULL)
		remove_text(s, &ranks, before->ranks);
	for (size_t i = 0; before != NULL && i < before->n_in_use; i++)
		if (rank_set_has(&x->ranks, before->in_use[i]->rank))
			avail_check(s, rank_set_add(&ranks, before->in_use[i]->rank));
	avail_check(s, rank_set_merge(out, &ranks));
}

const char *
avail_own_targets(const struct avail_item *x, const struct avail_pool *p, uint32_t rank)
{
	return reservation_targets_before(reservation_disabled_before(x->msg, p->uuid.s), rank)
		   ?: "";
}

void
avail_out_ranks(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	AVAIL_RANKS(ranks);

	avail_check(s, rank_set_copy(&ranks, &p->map.disabled));
	avail_subtract(s, &ranks, &p->map.used);
	avail_check(s, rank_set_merge(out, &ranks));
}

/*
 * Adds the returning ranks that have every target back that can return. The map cannot show that,
 * since a target on a faulty drive stays out. A reintegration that fails takes its rank out again.
 */
static void
add_taken_back(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	avail_intersect(s, &p->accepted, &p->map.used, out);
	avail_check(s, rank_set_merge(out, &p->declined));
}

void
avail_lacking_ranks(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p,
		    struct rank_set *out)
{
	AVAIL_RANKS(ranks);
	AVAIL_RANKS(back);

	avail_own_ranks(s, x, p, &ranks);
	add_taken_back(s, p, &back);
	avail_subtract(s, &ranks, &back);
	avail_intersect(s, &ranks, &p->map.disabled, out);
}

/*
 * Adds the ranks whose data the pool lacks. An excluded rank is rebuilt if the pool says so, or if
 * it was excluded before the leader delayed the rebuild. A rank is used from the start of its
 * reintegration, but has its data only at the end.
 */
static void
add_unrebuilt(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;
	AVAIL_RANKS(ranks);

	if (!p->map.degraded)
		return;
	avail_check(s, rank_set_copy(&ranks, &p->map.disabled));
	avail_subtract(s, &ranks, &p->map.rebuilt_ranks);
	if (saved != NULL && saved->delayed)
		remove_text(s, &ranks, saved->disabled);
	avail_intersect(s, &s->returning, &p->map.used, &ranks);
	avail_check(s, rank_set_merge(out, &ranks));
}

/*
 * Adds the ranks that were taken back before their rebuild had ended. If one fails again, it counts
 * only once, provided that the engines can exclude it without a loss.
 */
static void
add_returning(struct avail_step *s, const struct avail_pool *p, const struct rank_set *failed,
	      struct rank_set *out)
{
	AVAIL_RANKS(others);

	avail_check(s, rank_set_copy(&others, &p->map.used));
	avail_subtract(s, &others, failed);
	if (p->map.degraded && (avail_faults_of(s, &others) & ENGINE_FAULT_OVERLAPS) == 0)
		avail_check(s, rank_set_merge(out, &p->map.returning));
}

/*
 * Whether the pool keeps its data without the ranks in *failed, to which this adds the unrebuilt
 * ones. A degraded pool lacks at least one rank, even if its map names none.
 */
static bool
survives(struct avail_step *s, const struct avail_pool *p, struct rank_set *failed)
{
	AVAIL_RANKS(unrebuilt);
	bool has_unnamed;

	add_unrebuilt(s, p, &unrebuilt);
	add_returning(s, p, failed, &unrebuilt);
	avail_check(s, rank_set_merge(failed, &unrebuilt));
	has_unnamed = p->map.degraded && !p->map.single_copy && rank_set_empty(&unrebuilt);
	return failed_domains(s, p, failed) + has_unnamed <= p->map.rd_fac;
}

/* Adds the pool's ranks that are not joined, or that an engine considers dead. */
static void
add_down(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	AVAIL_RANKS(down);

	avail_check(s, rank_set_copy(&down, &p->map.used));
	avail_subtract(s, &down, &s->joined);
	avail_check(s, rank_set_merge(out, &down));
	avail_intersect(s, &p->map.used, &s->a->hosts.dead, out);
}

/* Whether the pool would lose data by excluding its absent ranks. */
static bool
would_lose_data(struct avail_step *s, const struct avail_pool *p)
{
	bool has_overdue = avail_overlap(&s->overdue, &p->map.used) ||
			   avail_overlap(&s->overdue, &p->map.disabled);
	AVAIL_RANKS(failed);

	assert(p->known);
	/* Such a pool may have redundant containers, so it excludes a rank that has simply failed. */
	if (p->map.rd_fac == 0 && !has_overdue)
		return false;

	avail_intersect(s, &p->map.used, &s->overdue, &failed);
	avail_subtract(s, &failed, &s->a->hosts.running);
	avail_intersect(s, &p->map.used, &s->a->absences.ranks, &failed);
	/* No rank is absent, or an administrator has accepted the loss of each. */
	if (health_ranks_within(&failed, &s->admin_excluded))
		return false;

	/* Two hosts that fail together are declared dead seconds apart, so count all that are down. */
	avail_intersect(s, &p->map.used, &s->down, &failed);
	add_down(s, p, &failed);
	/* The embedded engine has one copy of each value, whatever the rd_fac is. */
	if (p->map.single_copy && has_overdue) {
		avail_subtract(s, &failed, &s->admin_excluded);
		return avail_overlap(&failed, &p->map.values);
	}
	return !survives(s, p, &failed);
}

/*
 * Whether the pool can lose the absent ranks, judged by its latest whole map. That map must be
 * newer than the latest return: then each rank that the pool has excluded since is still absent.
 */
static bool
whole_map_tolerates(struct avail_step *s, const struct avail_pool *p)
{
	const struct rank_set *used = p->stored->whole.used;
	AVAIL_RANKS(failed);

	if (used == NULL || p->stored->whole.asked_ms <= s->a->absences.settled_ms)
		return false;
	if (avail_overlap(used, &s->named))
		return false;
	if (p->stored->whole.rd_fac == 0)
		return true;
	avail_intersect(s, used, &s->a->absences.ranks, &failed);
	avail_intersect(s, used, &s->down, &failed);
	return failed_domains(s, p, &failed) <= p->stored->whole.rd_fac;
}

bool
avail_pool_can_spare(struct avail_step *s, const struct avail_pool *p)
{
	AVAIL_RANKS(failed);

	assert(p->known);
	if (!avail_overlap(&s->excluding, &p->map.used))
		return true;
	if (p->map.single_copy)
		return false;
	/* Without `exclude`, the pool could not evict the ranks after their stop. */
	if (p->must_wait)
		return false;
	if ((p->own & AVAIL_HEAL_EXCLUDE) == 0)
		return false;
	add_down(s, p, &failed);
	avail_intersect(s, &s->excluding, &p->map.used, &failed);
	return survives(s, p, &failed);
}

static bool
is_degrading(const struct avail_item *x)
{
	return x->msg->degrade && x->msg->kind != AVAIL_KIND(ROLLING_RESTART) &&
	       x->state != AVAIL_STATE(OVERDUE) && x->state != AVAIL_STATE(CONVERGING) &&
	       x->state != AVAIL_STATE(RESTORING);
}

/* The ranks are still in the pool's group. Only a pool with `exclude` evicts them. */
static bool
awaits_eviction(const struct avail_item *x)
{
	return avail_is_stopping(x->msg) && !x->msg->stopped;
}

/* Whether the pool lacks these ranks of a degraded stop, or is just losing or regaining them. */
static bool
does_without(struct avail_step *s, const struct avail_pool *p, const struct avail_item *x,
	     const struct rank_set *ranks)
{
	AVAIL_RANKS(out);

	if (rank_set_empty(ranks))
		return false;
	if (x->state == AVAIL_STATE(EXCLUDING) || x->state == AVAIL_STATE(REINTEGRATING))
		return true;
	avail_out_ranks(s, p, &out);
	return avail_overlap(ranks, &out);
}

/* Records what the state EVICTING needs to recognise the eviction. Changes *ranks. */
static void
note_exclusion(struct avail_step *s, const struct avail_item *x, struct avail_pool *p,
	       struct rank_set *ranks)
{
	p->excluded_version = p->map.version;
	if (x->progress->excluded_ms != 0)
		return;
	avail_subtract(s, ranks, &s->a->hosts.dead);
	avail_subtract(s, ranks, &s->excluded);
	p->had_queued_death = rank_set_empty(ranks);
}

/* Whether targets of a degraded stop cannot return, so that only a rebuild restores their data. */
static bool
has_stranded_targets(struct avail_step *s, const struct avail_pool *p)
{
	AVAIL_RANKS(ranks);

	add_taken_back(s, p, &ranks);
	avail_subtract(s, &ranks, &p->map.rebuilt_ranks);
	return p->map.degraded && avail_overlap(&ranks, &p->map.disabled);
}

/* Whether the pool must put off the rebuild of `absent`, the ranks of its degraded stops. */
static bool
must_delay(struct avail_step *s, const struct avail_pool *p, const struct rank_set *absent,
	   bool evicting)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;
	AVAIL_RANKS(failed);

	/* Another rank that has failed needs the rebuild, which then also covers the absent ones. */
	add_unrebuilt(s, p, &failed);
	if (!health_ranks_within(&failed, absent))
		return false;
	if (p->rebuilding || has_stranded_targets(s, p))
		return false;
	if (evicting || p->map.degraded)
		return true;
	return saved != NULL && saved->delayed;
}

static void
treat_degraded(struct avail_step *s, struct avail_pool *p)
{
	bool evicting = false;
	AVAIL_RANKS(absent);

	if (!avail_overlap(&p->map.disabled, &s->named) && rank_set_empty(&s->excluding) &&
	    rank_set_empty(&s->returning))
		return;
	vec_foreach (&s->items, x) {
		AVAIL_RANKS(ranks);

		if (!is_degrading(x))
			continue;
		avail_own_ranks(s, x, p, &ranks);
		if (!does_without(s, p, x, &ranks))
			continue;
		avail_check(s, rank_set_merge(&absent, &ranks));
		evicting |= awaits_eviction(x);
		if (x->state == AVAIL_STATE(EXCLUDING))
			note_exclusion(s, x, p, &ranks);
	}
	p->degraded = !rank_set_empty(&absent);
	p->delayed  = p->degraded && must_delay(s, p, &absent, evicting);
}

static uint32_t
treated(uint32_t own, bool delayed, bool waits)
{
	uint32_t value = delayed ? (own & ~AVAIL_HEAL_REBUILD) | AVAIL_HEAL_DELAY : own;

	return waits ? value & ~AVAIL_HEAL_EXCLUDE : value;
}

/*
 * Returns the self_heal that the administrator has set. A restored database can have an outdated
 * saved value, so that counts only if a treatment of it gives what the pool has now.
 */
static uint32_t
own_policy(const struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;

	for (unsigned i = 0; saved != NULL && i < 4; i++)
		if (p->map.self_heal == treated(saved->self_heal, (i & 1) != 0, (i & 2) != 0))
			return saved->self_heal;
	return p->map.self_heal;
}

/* Returns why the pool must not exclude any rank, or NULL if it may. */
static const char *
reason_to_wait(const struct avail_step *s, const struct avail_pool *p)
{
	bool is_waiting = (p->own & ~p->map.self_heal & AVAIL_HEAL_EXCLUDE) != 0;

	if (p->data_at_risk)
		return "excluding its absent ranks would lose data";
	if (avail_overlap(&s->protected_ranks, &p->map.used))
		return "it must keep a rank that is in maintenance or awaited";
	/* Its queue may still have the deaths of those ranks. */
	if (is_waiting && s->a->absences.is_settling)
		return "not all engines know yet that ranks have returned";
	return NULL;
}

static void
choose_policy(struct avail_step *s, struct avail_pool *p)
{
	assert(p->known);
	p->own          = own_policy(p);
	p->data_at_risk = would_lose_data(s, p);
	p->reason       = reason_to_wait(s, p);
	p->must_wait    = p->reason != NULL;
	treat_degraded(s, p);
	p->wanted = treated(p->own, p->delayed, p->must_wait);
	if (p->reason == NULL)
		p->reason = p->delayed ? "it goes on without the ranks of a degraded stop"
				       : "it need not wait for any rank or delay a rebuild";

	assert(!p->data_at_risk || (p->wanted & AVAIL_HEAL_EXCLUDE) == 0);
	/* No treatment lets a pool exclude against the administrator's choice. */
	assert((p->wanted & ~p->own & AVAIL_HEAL_EXCLUDE) == 0);
}

static void
forget_returned(struct avail_step *s, struct rank_set *ranks)
{
	AVAIL_RANKS(returned);

	avail_check(s, rank_set_copy(&returned, ranks));
	avail_subtract(s, &returned, &s->returning);
	avail_subtract(s, ranks, &returned);
}

void
avail_treat(struct avail_step *s, struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;

	if (!s->watching && saved == NULL)
		p->known = p->asked = p->stale = p->lacked_quorum = false;
	if (s->in->exclusion == SYS_POOL_EXCLUSION_PAUSED || s->pausing)
		p->resumed = false;
	forget_returned(s, &p->accepted);
	forget_returned(s, &p->declined);
	forget_returned(s, &p->withheld);
	p->lacked_quorum |= !p->has_quorum;
	p->involved = p->must_wait = p->data_at_risk = p->degraded = p->delayed = false;
	if (saved == NULL || !saved->delayed || !p->map.degraded)
		p->rebuilding = false;
	p->tolerated = p->needed_epoch != 0 && whole_map_tolerates(s, p);
	if (!p->known)
		return;
	p->involved =
	    avail_overlap(&p->map.used, &s->named) || avail_overlap(&p->map.disabled, &s->named);
	choose_policy(s, p);
}

bool
avail_pool_is_secured(const struct avail_step *s, const struct avail_pool *p)
{
	/* Without a quorum, its service excludes nothing. */
	if (!p->has_quorum)
		return true;
	if (avail_pool_is_unexamined(s, p))
		return false;
	if (!p->must_wait) {
		if (rank_set_empty(&s->protected_ranks) && rank_set_empty(&s->overdue))
			return true;
		/* Only a current map shows that it has none of those ranks. */
		return avail_pool_is_current(s->a, p);
	}

	assert(p->known);
	if ((p->map.self_heal & AVAIL_HEAL_EXCLUDE) != 0)
		return false;
	if (p->stale)
		return false;
	/* While its policy is saved, only the leader can change it, so an older answer is enough. */
	return p->stored->saved != NULL || avail_pool_is_current(s->a, p);
}
