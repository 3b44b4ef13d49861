/* The states in which ranks return to service. */
#include "server/absence/machine_private.h"

#define QUIET_POLLS 2

/*
 * Whether a drained host does not answer, and had died before its restart or in an earlier try. One that
 * dies with its restart stops the plan once, because the restart may be the cause.
 */
static bool
is_lost(const struct avail_step *s, const struct avail_item *x)
{
	if (!reservation_is_drained(x->msg) || x->progress->running_ms != 0 ||
	    !health_ranks_within(&x->ranks, &x->progress->silent) ||
	    avail_overlap(&x->ranks, &s->joined))
		return false;
	return x->msg->stopped || health_ranks_within(&x->ranks, &s->excluded);
}

/* The host stays drained in a maintenance, and the plan goes on without it. */
static void
set_aside(struct avail_step *s, struct avail_item *x)
{
	x->msg->kind        = AVAIL_KIND(MAINTENANCE);
	x->msg->incarnation = RESERVATION_NO_INCARNATION;
	avail_append(s, x, &x->msg->reason, "the host was lost in its step");
	avail_finish_stop(x);
}

/* A host can wait here for days for the others of its step. Only the time without its ranks counts. */
void
avail_in_restarting(struct avail_step *s, struct avail_item *x)
{
	struct avail_progress *p = x->progress;

	if (!p->answered || !avail_hosts_are_current(s->a))
		return;
	if (avail_all_run(s, x)) {
		p->running_ms = s->in->now_ms;
		if (!reservation_is_drain(x->msg) || !avail_drained_step_is_behind(s))
			avail_begin_return(x);
	} else if (is_lost(s, x)) {
		set_aside(s, x);
	} else if (p->running_ms == 0 && avail_report_request(s, x, "started")) {
		avail_finish_stop(x);
	} else if (s->in->now_ms - MAX(p->since_ms, p->running_ms) >= AVAIL_START_MS) {
		avail_append(s, x, &x->msg->error,
			     p->running_ms == 0 ? "the ranks of %s have not joined"
						: "the ranks of %s went down after their restart",
			     x->msg->name);
		avail_finish_stop(x);
	}
}

/* A pool drops a queued death when the rank is seen alive. */
void
avail_count_quiet_poll(const struct avail_step *s, struct avail_progress *p, bool dead)
{
	const struct avail_hosts *h = &s->a->hosts;

	if (p->map_poll == h->map_polls || h->map_epoch < p->epoch || p->quiet_polls >= QUIET_POLLS)
		return;
	p->map_poll    = h->map_polls;
	p->quiet_polls = h->map_has_spread && !dead ? p->quiet_polls + 1 : 0;
}

static void
count_quiet_poll(const struct avail_step *s, struct avail_item *x)
{
	const struct rank_set *dead = &s->a->hosts.map_dead;

	avail_count_quiet_poll(s, x->progress,
			       x->msg->kind == AVAIL_KIND(POWER_ON)
				   ? !rank_set_empty(dead)
				   : avail_overlap(&x->ranks, dead));
}

bool
avail_has_converged(const struct avail_step *s, const struct avail_progress *p)
{
	return p->quiet_polls >= QUIET_POLLS ||
	       s->in->now_ms - p->since_ms >= s->in->times.converge_ms;
}

/* The ranks stay protected until no pool can have their deaths in its queue. */
void
avail_in_converging(struct avail_step *s, struct avail_item *x)
{
	AVAIL_RANKS(running);

	count_quiet_poll(s, x);
	if (!avail_has_converged(s, x->progress) && !rank_set_empty(&s->joined))
		return;
	avail_intersect(s, &x->ranks, &s->a->hosts.running, &running);
	if (x->progress->quiet_polls >= QUIET_POLLS)
		avail_move_because(x, AVAIL_STATE(RESTORING),
				   "no engine considers its running ranks dead");
	else if (avail_overlap(&running, &s->a->hosts.dead))
		avail_move_because(x, AVAIL_STATE(OVERDUE),
				   "engines still consider its running ranks dead");
	else
		avail_move_because(
		    x, AVAIL_STATE(RESTORING),
		    "not all engines have answered, and none considers its running ranks dead");
}

/* Whether the pool may still lack ranks of the reservation, or their data. */
static bool
is_behind(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	AVAIL_RANKS(ranks);
	AVAIL_RANKS(lacking);

	if (!p->known)
		return true;
	avail_own_ranks(s, x, p, &ranks);
	if (rank_set_empty(&ranks))
		return false;
	if (!avail_pool_is_current(s->a, p))
		return true;
	avail_lacking_ranks(s, x, p, &lacking);
	if (!rank_set_empty(&lacking))
		return true;
	if (p->map.busy)
		return true;
	return x->msg->degrade && p->map.degraded;
}

void
avail_in_reintegrating(struct avail_step *s, struct avail_item *x)
{
	const struct avail_pool *slowest = NULL;

	if (avail_restart_pool_leaders(s, x))
		return;
	count_quiet_poll(s, x);
	if (avail_has_converged(s, x->progress))
		avail_examine_dead(s, x);
	if (!health_ranks_within(&x->ranks, &s->joined)) {
		/* The pools are whole without a drained rank, so nothing else stops the plan. */
		if (reservation_is_step(x->msg) && !x->msg->degrade)
			avail_append(s, x, &x->msg->error,
				     "a rank of %s went down during its reintegration, and pools "
				     "may lack it",
				     x->msg->name);
		avail_move_because(x,
				   x->msg->degrade ? AVAIL_STATE(OVERDUE) : AVAIL_STATE(RESTORING),
				   "a rank went down during its reintegration");
		return;
	}
	vec_foreach (&s->a->pools, p)
		if ((slowest == NULL || p->progress_ms < slowest->progress_ms) &&
		    is_behind(s, x, p))
			slowest = p;
	if (slowest != NULL) {
		avail_note_stall(s, x, slowest);
		return;
	}
	avail_report_withheld(s, x);
	avail_move_because(x, AVAIL_STATE(RESTORING),
			   "all pools have the targets that can return, and their data");
}

/*
 * Whether the pool may be about to get its own self_heal back. While a return spreads among the
 * engines, a pool waits even if nothing else is missing.
 */
static bool
is_being_restored(const struct avail_step *s, const struct avail_pool *p)
{
	if (p->stored->saved == NULL || !p->has_quorum)
		return false;
	return (!p->must_wait || s->a->absences.is_settling) && !p->degraded;
}

/*
 * The leader restores the pools with or without the reservation. This state only lets the
 * administrator's command wait for that.
 */
void
avail_in_restoring(struct avail_step *s, struct avail_item *x)
{
	bool has_time = avail_stalled_ms(s, x) < s->in->times.restore_ms;

	avail_examine_dead(s, x);
	vec_foreach (&s->a->pools, p)
		if (has_time && avail_may_use(p, x) && is_being_restored(s, p))
			return;
	x->dropped = true;
}
