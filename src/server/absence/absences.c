/*
 * Follows the ranks that a pool would exclude, whatever made them absent. A pool service asks the
 * leader before each exclusion, 10 s after it last heard of a death. Within that time the leader
 * learns of the death, and pauses all exclusions until it has examined each pool.
 */
#include "server/absence/machine_private.h"

void
avail_rank_reported(struct avail *a, uint32_t rank)
{
	if (rank_set_has(&a->absences.ranks, rank))
		return;
	a->absences.poll_epoch = ++a->epoch;
	a->absences.is_current = a->pools_may_exclude = false;
}

bool
avail_answer_pool(struct avail *a)
{
	a->has_refused |= !a->pools_may_exclude;
	a->owes_resume |= !a->pools_may_exclude;
	return a->pools_may_exclude;
}

void
avail_pool_refused(struct avail *a)
{
	a->owes_resume = true;
}

/* While its policy is saved, an administrator cannot give it `exclude` either. */
static bool
is_known_to_wait(const struct avail_pool *p)
{
	return p->known && !p->stale && p->stored->saved != NULL &&
	       (p->map.self_heal & AVAIL_HEAL_EXCLUDE) == 0;
}

/*
 * A new client's broadcast to a rank that is down locks a pool for a crt_timeout, so it cannot be
 * examined. The pause does not last for such a pool if it waits already, and only briefly if its
 * latest map tolerates the absent ranks. Otherwise it lasts until the lock must have ended.
 */
bool
avail_pool_is_unexamined(const struct avail_step *s, const struct avail_pool *p)
{
	uint64_t limit_ms = p->tolerated ? s->in->times.event_delay_ms / 2 : s->in->times.change_ms;

	if (p->needed_epoch == 0 || is_known_to_wait(p))
		return false;
	/* A pool that has not had its turn is not locked. */
	if (!p->tolerated && p->query_failures == 0)
		return s->in->now_ms - MAX(p->needed_ms, s->a->advanced_ms) < limit_ms;
	return s->in->now_ms - p->needed_ms < limit_ms;
}

static bool
are_equal(const struct rank_set *a, const struct rank_set *b)
{
	return health_ranks_within(a, b) && health_ranks_within(b, a);
}

/* Ranks outside the group come back only by a join, which changes the database. */
bool
avail_absences_need_polls(const struct avail_step *s)
{
	const struct avail_absences *x = &s->a->absences;

	if (s->in->n_pools == 0)
		return false;
	vec_foreach (&s->a->pools, p)
		if (p->needed_epoch != 0 || p->endangered || p->stored->saved != NULL)
			return true;
	return !x->is_current || x->is_settling || !are_equal(&x->ranks, &s->outside);
}

/*
 * Demands a new answer from each pool, because these ranks have gone. Reserved ranks need none from
 * a pool that is watched already: no command adds such a rank to a pool.
 */
static void
note_departures(struct avail_step *s, const struct rank_set *ranks)
{
	uint64_t epoch = s->a->epoch + 1;

	if (rank_set_empty(ranks))
		return;
	vec_foreach (&s->a->pools, p) {
		bool is_watched = p->involved || avail_pool_is_current(s->a, p);

		if (is_watched && health_ranks_within(ranks, &s->named))
			continue;
		if (p->needed_epoch == 0 || p->tolerated)
			p->needed_ms = s->in->now_ms;
		p->needed_epoch   = epoch;
		s->a->owes_resume = true;
	}
	vec_foreach (&s->a->pools, p)
		s->a->epoch = MAX(s->a->epoch, p->needed_epoch);
	avail_check(s, rank_set_merge(&s->a->absences.ranks, ranks));
}

static void
begin_settling(struct avail_step *s)
{
	struct avail_absences *x = &s->a->absences;

	x->is_settling = true;
	x->has_awaited = false;
	x->settling    = (struct avail_progress){.since_ms = s->in->now_ms, .epoch = ++s->a->epoch};
}

/*
 * A pool keeps a death in its queue until its own engine has seen the rank again. So a rank that
 * has returned counts as absent until all engines agree.
 */
static void
follow_returns(struct avail_step *s, const struct rank_set *absent)
{
	struct avail_absences *x = &s->a->absences;
	AVAIL_RANKS(back);

	avail_check(s, rank_set_copy(&back, &x->ranks));
	avail_subtract(s, &back, absent);
	avail_subtract(s, &back, &s->down);
	if (!health_ranks_within(&back, &x->back))
		begin_settling(s);
	rank_set_fini(&x->back);
	avail_check(s, rank_set_copy(&x->back, &back));
	if (!x->is_settling)
		return;
	s->moving = true;
	avail_count_quiet_poll(s, &x->settling, !rank_set_empty(&s->a->hosts.map_dead));
	if (!avail_has_converged(s, &x->settling) && !rank_set_empty(&s->joined))
		return;
	avail_subtract(s, &x->ranks, &back);
	rank_set_fini(&x->back);
	x->is_settling = false;
	x->settled_ms  = s->in->now_ms;
}

/*
 * A rank whose server does not answer may have failed together with one that is dead already, so it
 * is down until the engines have had the time to notice. After that, their word counts.
 */
static void
find_down(struct avail_step *s, bool has_departures)
{
	const struct sys_members *ms = &s->in->members;
	const struct avail_hosts *h  = &s->a->hosts;
	struct avail_absences    *x  = &s->a->absences;
	AVAIL_RANKS(silent);

	for (size_t i = 0; i < ms->n; i++) {
		uint32_t rank = ms->v[i]->rank;

		if (!rank_set_has(&s->joined, rank))
			avail_check(s, rank_set_add(&s->down, rank));
		else if (!rank_set_has(&h->listed, rank) && !rank_set_has(&h->unpolled, rank))
			avail_check(s, rank_set_add(&silent, rank));
	}
	if (has_departures || rank_set_empty(&h->running) ||
	    !health_ranks_within(&silent, &x->silent))
		x->doubt_ms = s->in->now_ms;
	rank_set_fini(&x->silent);
	avail_check(s, rank_set_copy(&x->silent, &silent));
	if (s->in->now_ms - x->doubt_ms < s->in->times.death_ms)
		avail_check(s, rank_set_merge(&s->down, &silent));
	else
		avail_intersect(s, &silent, &h->dead, &s->down);
}

void
avail_follow_absences(struct avail_step *s)
{
	struct avail_absences *x = &s->a->absences;
	AVAIL_RANKS(absent);
	AVAIL_RANKS(departed);

	avail_check(s, rank_set_merge(&absent, &s->outside)
			   ?: rank_set_merge(&absent, &s->a->hosts.dead)
			   ?: rank_set_copy(&departed, &absent));
	avail_subtract(s, &departed, &x->ranks);
	find_down(s, !rank_set_empty(&departed));
	note_departures(s, &departed);
	/* A pool that waits since an earlier leader may have got its ranks back just now. */
	vec_foreach (&s->a->pools, p)
		if (!x->has_begun && !x->is_settling && p->stored->saved != NULL)
			begin_settling(s);
	if (!x->has_begun)
		x->settled_ms = s->in->now_ms;
	x->has_begun = true;
	follow_returns(s, &absent);
	x->is_current = s->error == 0 && s->a->hosts.epoch >= x->poll_epoch;
}

void
avail_watch_pools(struct avail_step *s)
{
	struct avail *a = s->a;

	/*
	 * A pool that was told no stops handling its queue, and only the end of a pause resumes it.
	 * So a no must be followed by a pause, unless the pool has nothing to exclude: no rank is
	 * absent, and none is reserved (a drained rank leaves the group too).
	 */
	if (s->in->exclusion == SYS_POOL_EXCLUSION_PAUSED ||
	    (a->absences.is_current && rank_set_empty(&a->absences.ranks) && s->items.n == 0))
		a->has_refused = false;
	vec_foreach (&a->pools, p) {
		if (p->known && p->epoch >= p->needed_epoch)
			p->needed_epoch = 0;
		p->endangered = p->known && p->map.rd_fac > 0 &&
				avail_overlap(&a->absences.ranks, &p->map.used);
		if (s->pausing || !p->has_quorum)
			p->needed_ms = s->in->now_ms;
		s->watching |= !s->pausing && (p->needed_epoch != 0 || p->endangered);
	}
	s->pausing |= a->has_refused && a->absences.is_current;
}
