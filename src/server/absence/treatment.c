/*
 * Which self_heal each pool must have. A pool service excludes all ranks in its queue of deaths or
 * none, so a pool that must keep a rank is held: it loses `exclude`. It must keep a rank that is
 * reserved for a hold, and absent ranks that exceed its redundancy. A pool that does without a rank
 * for a while gets `delay_rebuild`. Every other pool is left alone.
 */
#include "server/absence/machine_private.h"

static const char *
domain_of(uint32_t rank, const void *members)
{
	const struct sys_member *m = sys_members_by_rank(members, rank);

	return m != NULL ? m->fault_domain : NULL;
}

static size_t
failed_domains(struct avail_step *s, const struct rank_set *ranks)
{
	size_t count = 0;

	avail_check(s, health_count_domains(ranks, domain_of, &s->in->members, &count));
	return count;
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
	AVAIL_RANKS(ranks);

	avail_intersect(s, &x->ranks, &p->map.enabled, &ranks);
	avail_intersect(s, &x->ranks, &p->map.disabled, &ranks);
	for (size_t i = 0; i < x->msg->n_disabled_before; i++)
		if (str_eq(x->msg->disabled_before[i]->uuid, p->uuid.s))
			remove_text(s, &ranks, x->msg->disabled_before[i]->ranks);
	avail_check(s, rank_set_merge(out, &ranks));
}

/*
 * An excluded rank is rebuilt if the pool says so, or if it was out before a delay. A rank is
 * enabled from the start of its reintegration, but has its data only at the end.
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
	avail_intersect(s, &s->returning, &p->map.enabled, &ranks);
	avail_check(s, rank_set_merge(out, &ranks));
}

/* Adds the unrebuilt ranks to *failed. A degraded pool lacks at least one, named or not. */
static bool
survives(struct avail_step *s, const struct avail_pool *p, struct rank_set *failed)
{
	AVAIL_RANKS(unrebuilt);
	bool has_unnamed;

	add_unrebuilt(s, p, &unrebuilt);
	avail_check(s, rank_set_merge(failed, &unrebuilt));
	has_unnamed = p->map.degraded && !p->map.single_copy && rank_set_empty(&unrebuilt);
	return failed_domains(s, failed) + has_unnamed <= p->map.rd_fac;
}

/* Adds the pool's ranks that are not joined, or that an engine holds dead. */
static void
add_down(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	AVAIL_RANKS(down);

	avail_check(s, rank_set_copy(&down, &p->map.used));
	avail_subtract(s, &down, &s->joined);
	avail_check(s, rank_set_merge(out, &down));
	avail_intersect(s, &p->map.used, &s->a->hosts.dead, out);
}

/*
 * Whether the pool would lose data by excluding its absent ranks. A pool without redundancy of its
 * own may have redundant containers, so it waits only for ranks that were reserved.
 */
static bool
would_lose_data(struct avail_step *s, const struct avail_pool *p)
{
	bool was_reserved = avail_overlap(&s->overdue, &p->map.enabled) ||
			    avail_overlap(&s->overdue, &p->map.disabled);
	AVAIL_RANKS(failed);

	if (p->map.rd_fac == 0 && !was_reserved)
		return false;
	avail_intersect(s, &p->map.used, &s->overdue, &failed);
	avail_subtract(s, &failed, &s->a->hosts.running);
	avail_intersect(s, &p->map.used, &s->a->absences.ranks, &failed);
	if (health_ranks_within(&failed, &s->admin_excluded))
		return false;
	/* The engines notice a common failure of two hosts many seconds apart. */
	avail_intersect(s, &p->map.used, &s->down, &failed);
	add_down(s, p, &failed);
	if (p->map.single_copy && was_reserved) {
		avail_subtract(s, &failed, &s->admin_excluded);
		return avail_overlap(&failed, &p->map.values);
	}
	return !survives(s, p, &failed);
}

/* Every rank that the pool can have excluded since its latest whole map still counts as absent. */
static bool
whole_map_tolerates(struct avail_step *s, const struct avail_pool *p)
{
	const struct rank_set *enabled = p->stored->whole.enabled;
	AVAIL_RANKS(failed);

	if (enabled == NULL || p->stored->whole.asked_ms <= s->a->absences.settled_ms)
		return false;
	if (avail_overlap(enabled, &s->named))
		return false;
	if (p->stored->whole.rd_fac == 0)
		return true;
	avail_intersect(s, enabled, &s->a->absences.ranks, &failed);
	avail_intersect(s, enabled, &s->down, &failed);
	return failed_domains(s, &failed) <= p->stored->whole.rd_fac;
}

bool
avail_pool_can_spare(struct avail_step *s, const struct avail_pool *p)
{
	AVAIL_RANKS(failed);

	if (!avail_overlap(&s->excluding, &p->map.enabled))
		return true;
	add_down(s, p, &failed);
	avail_intersect(s, &s->excluding, &p->map.enabled, &failed);
	return !p->map.single_copy && !p->must_wait && (p->own & AVAIL_HEAL_EXCLUDE) != 0 &&
	       survives(s, p, &failed);
}

static bool
is_degrading(const struct avail_item *x)
{
	return x->msg->degrade && x->msg->kind != AVAIL_KIND(ROLLING_RESTART) &&
	       x->state != AVAIL_STATE(OVERDUE) && x->state != AVAIL_STATE(CONVERGING) &&
	       x->state != AVAIL_STATE(RESTORING);
}

/* The ranks are still in the pool's group. Only a pool with `exclude` takes them out. */
static bool
awaits_eviction(const struct avail_item *x)
{
	return avail_is_stopping(x->msg) && !x->msg->stopped;
}

static void
treat_degraded(struct avail_step *s, struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved    = p->stored->saved;
	bool                          evicting = false;
	AVAIL_RANKS(absent);
	AVAIL_RANKS(failed);

	if (!avail_overlap(&p->map.disabled, &s->named) && rank_set_empty(&s->excluding) &&
	    rank_set_empty(&s->returning))
		return;
	vec_foreach (&s->items, x) {
		AVAIL_RANKS(ranks);

		if (!is_degrading(x))
			continue;
		avail_own_ranks(s, x, p, &ranks);
		if (rank_set_empty(&ranks) ||
		    (!avail_overlap(&ranks, &p->map.disabled) &&
		     x->state != AVAIL_STATE(EXCLUDING) && x->state != AVAIL_STATE(REINTEGRATING)))
			continue;
		avail_check(s, rank_set_merge(&absent, &ranks));
		evicting |= awaits_eviction(x);
		if (x->state != AVAIL_STATE(EXCLUDING))
			continue;
		p->excluded_version = p->map.version;
		if (x->progress->excluded_ms != 0)
			continue;
		avail_subtract(s, &ranks, &s->a->hosts.dead);
		avail_subtract(s, &ranks, &s->excluded);
		p->had_queued_death = rank_set_empty(&ranks);
	}
	p->degraded = !rank_set_empty(&absent);
	if (!p->degraded)
		return;
	add_unrebuilt(s, p, &failed);
	/* Another rank that has failed needs the rebuild, which then also covers the absent ones. */
	p->delayed = health_ranks_within(&failed, &absent) && !p->rebuilding &&
		     (evicting || p->map.degraded || (saved != NULL && saved->delayed));
}

static uint32_t
treated(uint32_t own, bool delayed, bool held)
{
	uint32_t value = delayed ? (own & ~AVAIL_HEAL_REBUILD) | AVAIL_HEAL_DELAY : own;

	return held ? value & ~AVAIL_HEAL_EXCLUDE : value;
}

/* A value that no treatment gives was set after the saved one, which a restore has brought back. */
static uint32_t
own_policy(const struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;

	for (unsigned i = 0; saved != NULL && i < 4; i++)
		if (p->map.self_heal == treated(saved->self_heal, (i & 1) != 0, (i & 2) != 0))
			return saved->self_heal;
	return p->map.self_heal;
}

void
avail_treat(struct avail_step *s, struct avail_pool *p)
{
	const Admin__SavedPoolPolicy *saved = p->stored->saved;

	if (!s->watching && saved == NULL)
		p->known = p->asked = p->stale = p->lacked_quorum = false;
	if (s->in->exclusion == SYS_POOL_EXCLUSION_PAUSED || s->pausing)
		p->resumed = false;
	p->lacked_quorum |= !p->has_quorum;
	p->involved = p->must_wait = p->data_at_risk = p->degraded = p->delayed = false;
	if (saved == NULL || !saved->delayed || !p->map.degraded)
		p->rebuilding = false;
	p->tolerated = p->needed_epoch != 0 && whole_map_tolerates(s, p);
	if (!p->known)
		return;
	p->involved =
	    avail_overlap(&p->map.enabled, &s->named) || avail_overlap(&p->map.disabled, &s->named);
	p->own          = own_policy(p);
	p->data_at_risk = would_lose_data(s, p);
	p->must_wait    = p->data_at_risk || avail_overlap(&s->protected_ranks, &p->map.used);
	/* Its queue may still have the deaths of ranks that have just returned. */
	p->must_wait |=
	    s->a->absences.is_settling && (p->own & ~p->map.self_heal & AVAIL_HEAL_EXCLUDE) != 0;
	treat_degraded(s, p);
	p->wanted = treated(p->own, p->delayed, p->must_wait);
}

bool
avail_pool_is_secured(const struct avail_step *s, const struct avail_pool *p)
{
	if (!p->has_quorum)
		return true;
	if (avail_pool_is_unexamined(s, p))
		return false;
	if (!p->must_wait && rank_set_empty(&s->protected_ranks) && rank_set_empty(&s->overdue))
		return true;
	if (p->known && p->must_wait && p->stored->saved != NULL && !p->stale)
		return (p->map.self_heal & AVAIL_HEAL_EXCLUDE) == 0;
	return avail_pool_is_current(s->a, p) &&
	       (!p->must_wait || (p->map.self_heal & AVAIL_HEAL_EXCLUDE) == 0);
}
