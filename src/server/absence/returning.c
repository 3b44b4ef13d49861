/* The states in which ranks return to service. */
#include "server/absence/machine_private.h"

#define QUIET_POLLS 2

void
avail_in_restarting(struct avail_step *s, struct avail_item *x)
{
	if (!x->progress->answered)
		return;
	if (avail_all_run(s, x)) {
		avail_begin_return(x);
	} else if (avail_report_request(s, x, "started")) {
		avail_finish_stop(x);
	} else if (avail_elapsed_ms(s, x) >= AVAIL_START_MS) {
		avail_append(s, x, &x->msg->error, "the ranks of %s have not joined", x->msg->name);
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

void
avail_in_converging(struct avail_step *s, struct avail_item *x)
{
	AVAIL_RANKS(running);

	count_quiet_poll(s, x);
	if (!avail_has_converged(s, x->progress) && !rank_set_empty(&s->joined))
		return;
	avail_intersect(s, &x->ranks, &s->a->hosts.running, &running);
	avail_move(x, x->progress->quiet_polls < QUIET_POLLS &&
			      avail_overlap(&running, &s->a->hosts.dead)
			  ? AVAIL_STATE(OVERDUE)
			  : AVAIL_STATE(RESTORING));
}

/* Whether the pool may still lack ranks of the reservation, or their data. */
static bool
is_behind(struct avail_step *s, const struct avail_item *x, const struct avail_pool *p)
{
	AVAIL_RANKS(ranks);

	if (!p->known)
		return true;
	avail_own_ranks(s, x, p, &ranks);
	return !rank_set_empty(&ranks) &&
	       (!avail_pool_is_current(s->a, p) || avail_overlap(&ranks, &p->map.disabled) ||
		p->map.busy || (x->msg->degrade && p->map.degraded));
}

void
avail_in_reintegrating(struct avail_step *s, struct avail_item *x)
{
	const struct avail_pool *slowest = NULL;

	count_quiet_poll(s, x);
	if (avail_has_converged(s, x->progress))
		avail_examine_dead(s, x);
	if (!health_ranks_within(&x->ranks, &s->joined)) {
		avail_move(x, x->msg->degrade ? AVAIL_STATE(OVERDUE) : AVAIL_STATE(RESTORING));
		return;
	}
	vec_foreach (&s->a->pools, p)
		if ((slowest == NULL || p->progress_ms < slowest->progress_ms) &&
		    is_behind(s, x, p))
			slowest = p;
	if (slowest != NULL)
		avail_note_stall(s, x, slowest);
	else
		avail_move(x, AVAIL_STATE(RESTORING));
}

/* The saved policies outlive it. It only lets the administrator wait for them. */
void
avail_in_restoring(struct avail_step *s, struct avail_item *x)
{
	avail_examine_dead(s, x);
	vec_foreach (&s->a->pools, p)
		if (p->stored->saved != NULL && p->has_quorum && avail_may_use(p, x) &&
		    !p->must_wait && !p->degraded &&
		    avail_elapsed_ms(s, x) < s->in->times.restore_ms)
			return;
	x->dropped = true;
}
