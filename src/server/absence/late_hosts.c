/*
 * Hosts that have lost power together do not boot together. When a rank returns that a pool has
 * waited for, its other absent ranks get the reservation of an outage for a few minutes.
 */
#include "server/absence/machine_private.h"

#define FOLLOW_MS 300000

uint64_t
avail_time_to_follow_ms(const struct avail_step *s)
{
	return MIN(s->in->power_on_wait_ms, (uint64_t)FOLLOW_MS);
}

/* A pool without a quorum waits whatever its map is, and may not have answered yet. */
static bool
lacked_quorum_without(const struct avail_step *s, const struct avail_pool *p,
		      const struct rank_set *back)
{
	size_t stayed = 0, returned = 0;

	for (size_t i = 0; i < p->stored->n_service_ranks; i++) {
		uint32_t rank = p->stored->service_ranks[i];

		stayed += !rank_set_has(&s->a->absences.ranks, rank);
		returned += rank_set_has(back, rank);
	}
	return returned > 0 && stayed <= p->stored->n_service_ranks / 2;
}

static bool
has_waited_for(const struct avail_step *s, const struct avail_pool *p, const struct rank_set *back)
{
	return (p->data_at_risk && avail_overlap(&p->map.used, back)) ||
	       lacked_quorum_without(s, p, back);
}

static void
add_pool_ranks(struct avail_step *s, const struct avail_pool *p, struct rank_set *out)
{
	const struct rank_set *used = p->known ? &p->map.used : p->stored->whole.used;

	if (used != NULL)
		avail_check(s, rank_set_merge(out, used));
	for (size_t i = 0; !p->known && i < p->stored->n_service_ranks; i++)
		avail_check(s, rank_set_add(out, p->stored->service_ranks[i]));
}

static void
reserve(struct avail_step *s, const struct rank_set *ranks)
{
	_cleanup_(freep) char *text = rank_set_wire_text(ranks);
	Admin__Reservation     msg  = ADMIN__RESERVATION__INIT;

	avail_check(s, text != NULL ? 0 : -ENOMEM);
	msg.name        = TEXT(SYS_RESERVATION_POWER_ON);
	msg.kind        = AVAIL_KIND(POWER_ON);
	msg.reason      = TEXT("other hosts have returned");
	msg.ranks       = text;
	msg.begin_ms    = s->in->wall_ms;
	msg.left_ms     = avail_time_to_follow_ms(s);
	msg.end_ms      = msg.begin_ms + msg.left_ms;
	msg.incarnation = sys_members_last_incarnation(&s->in->members);
	avail_add_reservation(s, &msg);
}

/* The pools wait until all engines know of a return, so there is time to store the reservation. */
void
avail_await_late_hosts(struct avail_step *s)
{
	struct avail_item *former = NULL;
	AVAIL_RANKS(back);
	AVAIL_RANKS(used);
	AVAIL_RANKS(late);
	AVAIL_RANKS(planned);

	if (!s->a->absences.is_settling || s->a->absences.has_awaited)
		return;
	vec_foreach (&s->items, x)
		if (x->msg->kind == AVAIL_KIND(POWER_ON))
			former = x;
		else if (x->msg->kind != AVAIL_KIND(ROLLING_RESTART))
			avail_check(s, rank_set_merge(&planned, &x->ranks));
	if (former != NULL && former->state != AVAIL_STATE(OVERDUE) &&
	    former->msg->phase != ADMIN__RESERVATION__PHASE__ENDING) {
		s->a->absences.has_awaited = true;
		return;
	}
	/* The return of a host from maintenance says nothing about one that has failed. */
	avail_check(s, rank_set_copy(&back, &s->a->absences.back));
	avail_subtract(s, &back, &planned);
	vec_foreach (&s->a->pools, p)
		if (has_waited_for(s, p, &back))
			add_pool_ranks(s, p, &used);
	avail_intersect(s, &used, &s->down, &late);
	avail_subtract(s, &late, &planned);
	avail_subtract(s, &late, &s->admin_excluded);
	if (rank_set_empty(&late))
		return;
	if (former != NULL && former->state == AVAIL_STATE(OVERDUE))
		avail_intersect(s, &former->ranks, &s->down, &late);
	if (former != NULL)
		former->changed = former->dropped = false; /* the new one takes its name */
	reserve(s, &late);
}
