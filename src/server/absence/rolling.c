/*
 * A rolling restart. The plan has the ranks and those that are restarted. Each step is a reservation
 * for each of its hosts, and the next begins when the pools are whole again. A step has the hosts of one
 * fault domain, or with max_hosts those that health chooses together with its verdict. No later step is
 * stored, because each drain moves the pools' service replicas. Neither is it stored which ranks the
 * plan skips: a rank that comes back has restarted.
 */
#include "rpc/message.h"
#include "server/absence/machine_private.h"

static bool
leaves_pools(const struct avail_item *plan)
{
	return plan->msg->degrade || plan->msg->drain;
}

static void
pause_plan(struct avail_step *s, struct avail_item *plan, const char *why)
{
	avail_append(s, plan, &plan->msg->error, "%s", why);
	plan->msg->drive = false;
}

/* Pauses the plan if its step has failed. Returns whether a step exists. */
static bool
follow_step(struct avail_step *s, struct avail_item *plan)
{
	bool found = false;

	vec_foreach (&s->items, x) {
		if (x->msg->kind != AVAIL_KIND(RESTART))
			continue;
		found = true;
		if (!str_empty(x->msg->error) && !avail_is_stopping(x->msg) && plan->msg->drive)
			pause_plan(s, plan, x->msg->error);
	}
	return found;
}

/*
 * The hosts of a drained step return together, so that no rank stops or is drained while the pools
 * reintegrate another.
 */
bool
avail_drained_step_is_behind(const struct avail_step *s)
{
	vec_foreach (&s->items, x)
		if (reservation_is_step(x->msg) && reservation_is_drain(x->msg) && x->msg->drive &&
		    (x->state != AVAIL_STATE(RESTARTING) || !avail_all_run(s, x)))
			return true;
	return false;
}

/*
 * Adds the ranks that the plan skips: those that the system has excluded, and those that another
 * reservation has drained. Health's verdict waits until the pools are whole without them.
 */
static void
find_skipped(struct avail_step *s, struct rank_set *ret)
{
	avail_check(s, rank_set_merge(ret, &s->excluded));
	vec_foreach (&s->items, x)
		if (reservation_takes_host(x->msg) && reservation_is_drained(x->msg))
			avail_check(s, rank_set_merge(ret, &x->ranks));
}

/* Whether another reservation is draining ranks of the plan, which it will then skip. */
static bool
awaits_drain(const struct avail_step *s, const struct avail_item *plan)
{
	vec_foreach (&s->items, x)
		if (reservation_is_drain(x->msg) && x->msg->drive &&
		    avail_overlap(&x->ranks, &plan->ranks))
			return true;
	return false;
}

/* The ranks that have not restarted: all that health may choose from, or those of the next domain. */
static void
find_next(struct avail_step *s, const struct avail_item *plan, struct rank_set *ret)
{
	const char *domain = NULL;
	AVAIL_RANKS(passed);

	if (rank_set_parse(&passed, plan->msg->restarted, NULL) == -ENOMEM)
		avail_check(s, -ENOMEM);
	find_skipped(s, &passed);
	for (uint64_t rank = 0; rank_set_next(&plan->ranks, &rank); rank++) {
		const struct sys_member *m = sys_members_by_rank(&s->in->members, (uint32_t)rank);

		/* The plan has the highest incarnation from before it began. */
		if (rank_set_has(&passed, m->rank) || m->incarnation > plan->msg->incarnation)
			continue;
		domain = domain != NULL ? domain : m->fault_domain;
		if (plan->msg->max_hosts != 0 || str_eq(domain, m->fault_domain))
			avail_check(s, rank_set_add(ret, m->rank));
	}
}

/* Returns a message that is freed like an unpacked one, or NULL. */
static Admin__PoolRanks *
describe_disabled(const struct avail_pool *p, const struct rank_set *disabled)
{
	size_t                                n    = rank_set_count(disabled);
	_cleanup_(freep) char                *text = rank_set_wire_text(disabled);
	_cleanup_(freep) Admin__RankTargets  *rows = calloc(n, sizeof(*rows));
	_cleanup_(freep) Admin__RankTargets **list = calloc(n, sizeof(Admin__RankTargets *));
	Admin__PoolRanks                      msg  = ADMIN__POOL_RANKS__INIT;

	if (text == NULL || rows == NULL || list == NULL)
		return NULL;
	rank_set_foreach(disabled, rank)
	{
		Admin__RankTargets *row = &rows[msg.n_in_use];

		if (!rank_set_has(&p->map.used, (uint32_t)rank))
			continue;
		admin__rank_targets__init(row);
		row->rank = (uint32_t)rank;
		vec_foreach (&p->map.partial, partial)
			if (partial->rank == rank)
				row->targets = partial->indexes;
		list[msg.n_in_use++] = row;
	}
	msg.uuid   = TEXT(p->uuid.s);
	msg.ranks  = text;
	msg.in_use = list;
	return rpc_message_copy(&msg.base);
}

/*
 * The step records which targets of its ranks the pools have excluded already, so that it does not
 * reintegrate them.
 */
static void
add_step(struct avail_step *s, const struct avail_item *plan, const char *address,
	 const struct rank_set *ranks)
{
	_cleanup_(freep) char              *text = rank_set_wire_text(ranks);
	Admin__Reservation                  msg  = ADMIN__RESERVATION__INIT;
	_cleanup_(freep) Admin__PoolRanks **list =
	    calloc(s->a->pools.n + 1, sizeof(Admin__PoolRanks *));

	avail_check(s, text != NULL && list != NULL ? 0 : -ENOMEM);
	vec_foreach (&s->a->pools, p) {
		AVAIL_RANKS(disabled);

		avail_intersect(s, ranks, &p->map.disabled, &disabled);
		if (list == NULL || !leaves_pools(plan) || rank_set_empty(&disabled))
			continue;
		list[msg.n_disabled_before] = describe_disabled(p, &disabled);
		avail_check(s, list[msg.n_disabled_before++] != NULL ? 0 : -ENOMEM);
	}
	msg.disabled_before = list;
	msg.name            = (char *)(uintptr_t)address;
	msg.kind            = AVAIL_KIND(RESTART);
	msg.ranks           = text;
	msg.owner           = plan->msg->owner;
	msg.reason          = (char *)"rolling restart";
	msg.begin_ms        = s->in->wall_ms;
	msg.left_ms         = avail_step_duration_ms(plan->msg->drain);
	msg.end_ms          = s->in->wall_ms + msg.left_ms;
	msg.incarnation     = sys_members_last_incarnation(&s->in->members);
	msg.degrade         = plan->msg->degrade;
	msg.force           = plan->msg->force;
	msg.drive           = true;
	if (plan->msg->drain)
		msg.phase = ADMIN__RESERVATION__PHASE__DRAINING;
	avail_add_reservation(s, &msg);
	for (size_t i = 0; i < msg.n_disabled_before; i++)
		admin__pool_ranks__free_unpacked(list[i], NULL);
}

static void
begin_step(struct avail_step *s, struct avail_item *plan, struct rank_set *ranks)
{
	while (s->error == 0 && !rank_set_empty(ranks)) {
		const char *address = sys_members_by_rank(&s->in->members, ranks->v[0].lo)->addr;
		AVAIL_RANKS(own);

		for (uint64_t rank = 0; rank_set_next(ranks, &rank); rank++)
			if (str_eq(sys_members_by_rank(&s->in->members, (uint32_t)rank)->addr,
				   address))
				avail_check(s, rank_set_add(&own, (uint32_t)rank));
		avail_subtract(s, ranks, &own);
		add_step(s, plan, address, &own);
	}
}

/* Returns whether the step must wait for another reservation of its hosts to end. */
static bool
is_taken(struct avail_step *s, struct avail_item *plan, const struct rank_set *ranks)
{
	for (uint64_t rank = 0; rank_set_next(ranks, &rank); rank++) {
		const struct sys_reservation *other = sys_reservations_find(
		    s->in->table, sys_members_by_rank(&s->in->members, (uint32_t)rank)->addr);

		if (other == NULL)
			continue;
		if (other->msg->phase != ADMIN__RESERVATION__PHASE__ENDING) {
			avail_append(s, plan, &plan->msg->error, "%s is in maintenance by %s",
				     other->msg->name, other->msg->owner);
			plan->msg->drive = false;
		}
		return true;
	}
	return false;
}

/* Hosts that have another reservation come last. */
static void
postpone_reserved(struct avail_step *s, struct rank_set *ranks)
{
	AVAIL_RANKS(reserved);

	for (uint64_t rank = 0; rank_set_next(ranks, &rank); rank++)
		if (sys_reservations_find(
			s->in->table, sys_members_by_rank(&s->in->members, (uint32_t)rank)->addr))
			avail_check(s, rank_set_add(&reserved, (uint32_t)rank));
	if (!health_ranks_within(ranks, &reserved))
		avail_subtract(s, ranks, &reserved);
}

static void
begin_chosen_step(struct avail_step *s, struct avail_item *plan, const struct rank_set *pending)
{
	AVAIL_RANKS(ranks);

	avail_intersect(s, pending, &plan->progress->chosen, &ranks);
	if (rank_set_empty(&ranks))
		s->a->epoch++; /* they have restarted meanwhile, so health must choose again */
	begin_step(s, plan, &ranks);
}

void
avail_advance_plan(struct avail_step *s, struct avail_item *plan)
{
	enum avail_verdict verdict;
	AVAIL_RANKS(next);

	/* The limit for an unsure verdict does not run while the plan waits for other work. */
	if (follow_step(s, plan) || awaits_drain(s, plan)) {
		plan->progress->moved_ms = s->in->now_ms;
		return;
	}
	find_next(s, plan, &next);
	if (plan->msg->max_hosts != 0)
		postpone_reserved(s, &next);
	if (is_taken(s, plan, &next)) {
		plan->progress->moved_ms = s->in->now_ms;
		return;
	}
	verdict = avail_may_stop(s, plan, &next);
	vec_foreach (&s->a->pools, p)
		if (verdict == AVAIL_GO && leaves_pools(plan) && !avail_pool_is_current(s->a, p))
			return;
	if (verdict == AVAIL_REFUSE)
		pause_plan(s, plan, plan->progress->error);
	else if (verdict == AVAIL_GO && rank_set_empty(&next))
		plan->dropped = true;
	else if (verdict == AVAIL_GO && plan->msg->max_hosts != 0)
		begin_chosen_step(s, plan, &next);
	else if (verdict == AVAIL_GO)
		begin_step(s, plan, &next);
}
