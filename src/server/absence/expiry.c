/* Reservations that wait for their ranks, and what happens when their time is up. */
#include "server/absence/machine_private.h"

#define CHECKPOINT_MS 60000 /* a change of leader prolongs a wait by at most this */

/* Counts monotonic time while ranks run, so that no wall clock ends a wait. */
static bool
time_is_up(struct avail_step *s, struct avail_item *x)
{
	struct avail_progress *p      = x->progress;
	Admin__Reservation    *msg    = x->msg;
	uint64_t               passed = s->in->now_ms - p->counted_ms;

	p->counted_ms = s->in->now_ms;
	if (p->end_ms != msg->end_ms || p->left_ms != msg->left_ms) {
		p->end_ms   = msg->end_ms;
		p->left_ms  = msg->left_ms;
		p->spent_ms = passed = 0;
	}
	if (rank_set_empty(&s->a->hosts.running) || s->in->checker_enabled)
		return false;
	/* The step before a long gap found no rank running. */
	p->spent_ms += passed < CHECKPOINT_MS / 10 ? passed : 0;
	if (msg->left_ms == 0)
		msg->left_ms = msg->end_ms > msg->begin_ms && msg->kind != AVAIL_KIND(POWER_ON)
				   ? msg->end_ms - msg->begin_ms
				   : s->in->power_on_wait_ms;
	else if (p->spent_ms >= msg->left_ms)
		return true;
	else if (p->spent_ms >= CHECKPOINT_MS)
		msg->left_ms -= p->spent_ms;
	else
		return false;
	if (msg->end_ms + CHECKPOINT_MS < s->in->wall_ms + msg->left_ms)
		msg->end_ms = s->in->wall_ms + msg->left_ms;
	x->changed = true;
	return false;
}

/* Returns whether half of the ranks have kept running since before this leader. */
static bool
find_returned(struct avail_step *s, struct rank_set *ret)
{
	size_t survivors = 0;

	avail_check(s, rank_set_merge(ret, &s->a->hosts.running));
	vec_foreach (&s->a->before_outage, before) {
		const struct sys_member *m = sys_members_by_rank(&s->in->members, before->rank);

		if (m != NULL && m->incarnation != before->incarnation)
			avail_check(s, rank_set_add(ret, before->rank));
		else
			survivors += rank_set_has(&s->a->hosts.running, before->rank);
	}
	return !s->a->outage_is_certain && survivors > 0 && 2 * survivors >= s->a->before_outage.n;
}

/* Its ranks are those that are not back yet. A host's own reservation takes its ranks over. */
static void
await_power_on(struct avail_step *s, struct avail_item *x)
{
	bool no_outage = false;
	AVAIL_RANKS(back);

	if (!avail_hosts_are_current(s->a) || rank_set_empty(&s->joined))
		return;
	avail_check(s, rank_set_merge(&back, &s->reserved));
	/* After a planned stop every joined rank is one that has returned. */
	if (x->msg->incarnation != UINT64_MAX)
		avail_check(s, rank_set_merge(&back, &s->joined));
	else
		no_outage = find_returned(s, &back);
	if (no_outage || health_ranks_within(&x->ranks, &back)) {
		avail_move(x, AVAIL_STATE(CONVERGING));
	} else if (avail_overlap(&x->ranks, &back)) {
		AVAIL_RANKS(missing);

		avail_check(s, rank_set_copy(&missing, &x->ranks));
		avail_subtract(s, &missing, &back);
		avail_set_ranks(s, x, &x->msg->ranks, &missing);
	}
}

/* A step that release 0.3.0 began has only the highest incarnation from before. */
static bool
has_restarted(const struct avail_step *s, const struct avail_item *x)
{
	for (uint64_t rank = 0; !x->msg->stopped && rank_set_next(&x->ranks, &rank); rank++)
		if (sys_members_by_rank(&s->in->members, (uint32_t)rank)->incarnation <=
		    x->msg->incarnation)
			return false;
	return avail_all_run(s, x);
}

void
avail_in_reserved(struct avail_step *s, struct avail_item *x)
{
	if (x->msg->drive && x->msg->kind == AVAIL_KIND(ROLLING_RESTART)) {
		avail_advance_plan(s, x);
		return;
	}
	if (x->msg->kind == AVAIL_KIND(RESTART) && has_restarted(s, x))
		avail_begin_return(x);
	else if (x->msg->drive && x->msg->kind == AVAIL_KIND(RESTART) &&
		 !avail_hosts_are_current(s->a))
		return;
	else if (x->msg->drive)
		avail_move(x, x->msg->phase == ADMIN__RESERVATION__PHASE__DRAINING
				  ? AVAIL_STATE(DRAINING_POOLS)
				  : AVAIL_STATE(CHECKING));
	else if (x->msg->kind == AVAIL_KIND(POWER_ON))
		await_power_on(s, x);
	if (x->changed || reservation_is_drain(x->msg) || !time_is_up(s, x))
		return;
	if (x->msg->kind == AVAIL_KIND(ROLLING_RESTART))
		x->dropped = true;
	else
		avail_move(x, AVAIL_STATE(EXPIRED));
}

void
avail_in_expired(struct avail_step *s, struct avail_item *x)
{
	const struct avail_hosts *h = &s->a->hosts;
	AVAIL_RANKS(starting);

	if (!x->progress->answered || !avail_hosts_are_current(s->a))
		return;
	/* A rank on a silent host may run, until an engine holds it dead. */
	avail_intersect(s, &x->ranks, &s->joined, &starting);
	avail_subtract(s, &starting, &h->dead);
	avail_intersect(s, &x->ranks, &h->listed, &starting);
	avail_subtract(s, &starting, &h->running);
	/* The pools would exclude a rank that has just started together with the missing ones. */
	avail_intersect(s, &h->running, &h->dead, &starting);
	if (avail_all_run(s, x))
		avail_begin_return(x);
	else if (rank_set_empty(&starting) || avail_elapsed_ms(s, x) >= AVAIL_START_MS)
		avail_move(x, AVAIL_STATE(OVERDUE));
}

/* Engines report a death only once, and it was not acted on while the rank was protected. */
void
avail_examine_dead(struct avail_step *s, struct avail_item *x)
{
	AVAIL_RANKS(dead);

	/* One that runs may just have returned for another reservation. */
	avail_check(s, rank_set_copy(&dead, &s->a->hosts.dead));
	avail_subtract(s, &dead, &s->a->hosts.running);
	if (x->progress->request == 0 && !rank_set_empty(&dead) &&
	    avail_request(s, (struct avail_request){.kind = AVAIL_RANKS_EXAMINE}, &dead))
		x->progress->request = ++s->a->requests;
}

void
avail_in_overdue(struct avail_step *s, struct avail_item *x)
{
	if (!avail_hosts_are_current(s->a))
		return;
	avail_examine_dead(s, x);
	if (avail_all_run(s, x) && !avail_overlap(&x->ranks, &s->a->hosts.dead)) {
		avail_begin_return(x);
		return;
	}
	vec_foreach (&s->a->pools, p)
		if (avail_may_use(p, x) &&
		    (p->data_at_risk || !p->has_quorum || !avail_pool_is_current(s->a, p)))
			return;
	/* Ranks that have just been started must not be excluded with the missing ones. */
	if (!avail_overlap(&s->a->hosts.running, &s->a->hosts.dead) ||
	    avail_elapsed_ms(s, x) >= s->in->times.converge_ms)
		avail_move(x, AVAIL_STATE(RESTORING));
}
