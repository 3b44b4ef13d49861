/* Reservations that wait for their ranks, and what happens when their time is up. */
#include <assert.h>

#include "server/absence/machine_private.h"

#define CHECKPOINT_MS 60000 /* a change of leader prolongs a wait by at most this */

/*
 * Counts monotonic time while ranks run, so that no wall clock ends a wait. Returns whether the
 * time counts now.
 */
static bool
count_time(const struct avail_step *s, struct avail_progress *p, const Admin__Reservation *msg)
{
	uint64_t passed = s->in->now_ms - p->counted_ms;

	p->counted_ms = s->in->now_ms;
	if (p->end_ms != msg->end_ms || p->left_ms != msg->left_ms) {
		p->end_ms   = msg->end_ms;
		p->left_ms  = msg->left_ms;
		p->spent_ms = passed = 0;
	}
	if (rank_set_empty(&s->a->hosts.running) || s->in->checker_enabled)
		return false;
	/* Steps pause only while no rank runs, so a long gap between two of them does not count. */
	p->spent_ms += passed < CHECKPOINT_MS / 10 ? passed : 0;
	return true;
}

static bool
time_is_up(const struct avail_item *x)
{
	return x->msg->left_ms != 0 && x->progress->spent_ms >= x->msg->left_ms;
}

/* Stores the time that is left: when it begins to count, and then at each checkpoint. */
static void
store_time_left(const struct avail_step *s, struct avail_item *x)
{
	Admin__Reservation *msg = x->msg;

	assert(!time_is_up(x));
	if (msg->left_ms == 0)
		msg->left_ms = msg->end_ms > msg->begin_ms && msg->kind != AVAIL_KIND(POWER_ON)
				   ? msg->end_ms - msg->begin_ms
				   : s->in->power_on_wait_ms;
	else if (x->progress->spent_ms >= CHECKPOINT_MS)
		msg->left_ms -= x->progress->spent_ms;
	else
		return;
	if (msg->end_ms + CHECKPOINT_MS < s->in->wall_ms + msg->left_ms)
		msg->end_ms = s->in->wall_ms + msg->left_ms;
	x->changed = true;
}

/*
 * Adds the ranks that are back after an outage. Returns true if there was no outage after all,
 * because half of the ranks have kept running since before this leader.
 */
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

static void
leave_time_to_follow(const struct avail_step *s, struct avail_item *x)
{
	uint64_t time_ms = avail_time_to_follow_ms(s);

	if (x->msg->left_ms == 0 || x->msg->left_ms >= x->progress->spent_ms + time_ms)
		return;
	x->msg->left_ms = time_ms;
	x->msg->end_ms  = s->in->wall_ms + time_ms;
}

/*
 * The reservation of an outage names the ranks that are not back yet. A rank also leaves it when
 * its host gets a reservation of its own.
 */
static void
await_power_on(struct avail_step *s, struct avail_item *x)
{
	bool no_outage = false;
	AVAIL_RANKS(back);

	if (!avail_hosts_are_current(s->a) || rank_set_empty(&s->joined))
		return;
	avail_check(s, rank_set_merge(&back, &s->reserved));
	if (reservation_awaits_joins(x->msg))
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
		leave_time_to_follow(s, x);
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

/* Begins the drain or the stop that `drive` asks for. */
static void
begin_work(struct avail_step *s, struct avail_item *x)
{
	/* Only a current poll shows whether the ranks of a repeated step have restarted already. */
	if (x->msg->kind == AVAIL_KIND(RESTART) && !avail_hosts_are_current(s->a))
		return;
	if (reservation_is_draining(x->msg))
		avail_begin_drain(s, x);
	else
		avail_move(x, AVAIL_STATE(CHECKING));
}

void
avail_in_reserved(struct avail_step *s, struct avail_item *x)
{
	/* A plan has no time limit: it stays until it is finished or aborted. */
	if (reservation_is_plan(x->msg)) {
		if (x->msg->drive)
			avail_advance_plan(s, x);
		return;
	}
	if (x->msg->kind == AVAIL_KIND(RESTART) && has_restarted(s, x)) {
		avail_begin_return(x);
		return;
	}
	if (x->msg->drive) {
		begin_work(s, x);
		return;
	}
	if (x->msg->kind == AVAIL_KIND(POWER_ON))
		await_power_on(s, x);
	if (x->changed || reservation_is_drain(x->msg) || !count_time(s, x->progress, x->msg))
		return;
	if (!time_is_up(x))
		store_time_left(s, x);
	else
		avail_move_because(x, AVAIL_STATE(EXPIRED), "its time is up");
}

void
avail_in_expired(struct avail_step *s, struct avail_item *x)
{
	const struct avail_hosts *h = &s->a->hosts;
	AVAIL_RANKS(starting);

	if (!x->progress->answered || !avail_hosts_are_current(s->a))
		return;
	/* A rank on a silent host may run, until an engine considers it dead. */
	avail_intersect(s, &x->ranks, &s->joined, &starting);
	avail_subtract(s, &starting, &h->dead);
	avail_intersect(s, &x->ranks, &h->listed, &starting);
	avail_subtract(s, &starting, &h->running);
	/* The pools would exclude a rank that has just started together with the missing ones. */
	avail_intersect(s, &h->running, &h->dead, &starting);
	if (avail_all_run(s, x))
		avail_begin_return(x);
	else if (rank_set_empty(&starting))
		avail_move_because(x, AVAIL_STATE(OVERDUE),
				   "ranks are missing, and none is starting");
	else if (avail_elapsed_ms(s, x) >= AVAIL_START_MS)
		avail_move_because(x, AVAIL_STATE(OVERDUE), "ranks have not started in time");
}

/* Engines report a death only once, and the leader ignored it while the rank was protected. */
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

/* Whether the pool is known to keep its data if it excludes the overdue ranks. */
static bool
tolerates_overdue(const struct avail_step *s, const struct avail_item *x,
		  const struct avail_pool *p)
{
	if (!avail_may_use(p, x))
		return true;
	if (!p->has_quorum)
		return false;
	if (!avail_pool_is_current(s->a, p))
		return false;
	return !p->data_at_risk;
}

void
avail_in_overdue(struct avail_step *s, struct avail_item *x)
{
	const struct avail_hosts *h = &s->a->hosts;

	assert(!avail_protects_ranks(x));
	if (!avail_hosts_are_current(s->a))
		return;
	avail_examine_dead(s, x);
	if (avail_all_run(s, x) && !avail_overlap(&x->ranks, &h->dead)) {
		avail_begin_return(x);
		return;
	}
	vec_foreach (&s->a->pools, p)
		if (!tolerates_overdue(s, x, p))
			return;
	/* Ranks that have just been started must not be excluded with the missing ones. */
	if (avail_overlap(&h->running, &h->dead) &&
	    avail_elapsed_ms(s, x) < s->in->times.converge_ms)
		return;
	avail_move_because(x, AVAIL_STATE(RESTORING),
			   "the missing ranks are within the rd_fac of all pools");
}
