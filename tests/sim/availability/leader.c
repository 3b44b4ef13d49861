/* The machine's shell, as in driver.c, module.c and exclusion.c. */
#include "rpc/message.h"
#include "sim.h"

#define REPLICA_HOSTS (BIT(REPLICAS) - 1)

void
leader_wake(struct world *w)
{
	w->leader.step_ms = w->now_ms;
}

static void
drop_changes(struct leader *l)
{
	avail_actions_fini(&l->actions);
	sys_reservations_fini(&l->table);
	l->actions.store = false;
}

void
leader_step_down(struct world *w)
{
	note(w, "the leader is lost");
	drop_changes(&w->leader);
	w->leader.term++;
	w->leader.machine = avail_free(w->leader.machine);
	avail_failures_fini(&w->leader.failures);
	w->leader.host        = 0;
	w->leader.election_ms = w->now_ms + 1000 + draw(w, 3000);
}

static void
step_up(struct world *w)
{
	struct leader     *l  = &w->leader;
	struct sys_members ms = db_members(w);

	l->host       = pick(w, hosts_reachable(w) & REPLICA_HOSTS);
	l->ranks_ran  = sys_members_any_available(&ms);
	l->inheriting = true;
	l->reports    = 0;
	l->examined   = 0;
	note(w, "the leader is %#x", l->host);
	must(avail_new(&l->machine) == 0);
	leader_wake(w);
	l->skips_resumes = w->old_rule == OLD_RESUME_IS_NOT_STORED &&
			   w->db.exclusion == SYS_POOL_EXCLUSION_RESUMING;
	if ((l->host & w->joined) != 0 || w->old_rule == OLD_NO_WAIT_AFTER_POWER_FAILURE)
		return;
	must(avail_suspect_outage(l->machine, &ms, w->db.reservations[SLOT_POWER_ON] != NULL) == 0);
	db_await_power_on(w);
}

static struct avail_failures_input
failures_input(struct world *w)
{
	return (struct avail_failures_input){w->now_ms, w->leader.polls + 1, db_members(w),
					     db_rank_state, w};
}

static void
take_reports(struct world *w)
{
	struct leader              *l = &w->leader;
	struct avail_failures_input in;

	if (l->inheriting && (l->host & w->up) != 0) {
		l->reports |= w->dead;
		l->inheriting = false;
	}
	if (l->reports == 0 && (l->failures.list.n == 0 || w->now_ms < l->failures.poll_due_ms))
		return;
	in = failures_input(w);
	for (EACH(rank, l->reports)) {
		must(avail_failures_report(&l->failures, &in, rank, 0, NULL) == 0);
		avail_rank_reported(l->machine, rank);
		leader_wake(w);
	}
	l->reports = 0;
	if (w->now_ms >= l->failures.poll_due_ms && avail_failures_poll(&l->failures, &in))
		request_send(w, &(struct avail_request){.kind = AVAIL_POLL}, false);
}

void
leader_polled(struct world *w, const struct request *r)
{
	struct avail_failures_input   in       = failures_input(w);
	struct avail_failure_verdicts verdicts = {0};

	must(avail_failures_judge(&w->leader.failures, &in,
				  &(struct avail_poll){r->poll, true, r->hosts, HOSTS},
				  &verdicts) == 0);
	vec_foreach (&verdicts.list, v) {
		if (v->tally.finding != SYS_FINDING_DEAD)
			continue;
		if (w->now_ms < w->promises[v->rank].until_ms && db_protects(w, v->rank))
			violate(w, PROTECTED_RANK_LEFT);
		db_set_state(w, BIT(v->rank), SYS_MEMBER_EXCLUDED);
		avail_failures_excluded(&w->leader.failures, v->rank);
	}
	vec_fini(&verdicts.list);
}

bool
leader_allows_exclusion(struct world *w)
{
	if (w->db.exclusion == SYS_POOL_EXCLUSION_PAUSED || db_has_new_reservation(w)) {
		avail_pool_refused(w->leader.machine);
		return false;
	}
	leader_wake(w);
	return avail_answer_pool(w->leader.machine);
}

static void
commit(struct world *w)
{
	const struct avail_actions *x = &w->leader.actions;

	if (w->db.exclusion != x->exclusion)
		note(w, "the pools' exclusion is \"%s\"", sys_pool_exclusion_text(x->exclusion));
	w->db.exclusion = x->exclusion;
	vec_foreach (&x->reservations, change)
		db_put(w, slot_of(change->msg->name), change->drop ? NULL : change->msg);
	vec_foreach (&x->policies, change)
		db_save_policy(w, (unsigned)(change->pool.s[0] - '0'),
			       change->drop ? NULL : &change->saved);
}

void
leader_read_table(struct world *w, struct sys_reservations *ret)
{
	for (unsigned slot = 0; slot < SLOTS; slot++) {
		const Admin__Reservation *msg = w->db.reservations[slot];
		struct sys_reservation    r;

		if (msg == NULL)
			continue;
		r.msg   = rpc_message_copy(&msg->base);
		r.ranks = set_of(w->db.ranks[slot]);
		must(r.msg != NULL && vec_push(&ret->list, r) == 0);
		if (w->old_rule == OLD_WALL_CLOCK_ENDS_A_WAIT && msg->end_ms != 0 &&
		    w->leader.host != 0 &&
		    host_wall_ms(w, next_rank(w->leader.host, 0)) >= msg->end_ms)
			r.msg->left_ms = 1;
	}
}

unsigned
leader_command(struct world *w, enum avail_command command, unsigned ranks, bool lenient)
{
	_cleanup_(sys_reservations_fini) struct sys_reservations table = {0};
	_cleanup_(rank_set_fini) struct rank_set                 set   = set_of(ranks);
	struct sys_members                                       ms    = db_members(w);
	struct avail_command_actions                             actions;

	leader_read_table(w, &table);
	must(avail_command_step(&ms, &table, &(struct avail_command_event){command, &set, lenient},
				&actions, NULL) != -ENOMEM);
	ranks = mask_of(&actions.ranks);
	rank_set_fini(&actions.ranks);
	for (EACH(rank, actions.stores != 0 ? ranks : 0)) {
		w->db.members[rank].state = actions.stores;
		note(w, "rank %u is %s", rank, sys_member_state_name(actions.stores));
		leader_wake(w);
	}
	return ranks;
}

static void
step(struct world *w)
{
	struct leader           *l = &w->leader;
	struct avail_stored_pool pools[POOLS];
	uint32_t                 service[POOLS][HOSTS];
	struct rank_set          extents[POOLS];
	const struct avail_input in = {.now_ms            = w->now_ms,
				       .wall_ms           = host_wall_ms(w, next_rank(l->host, 0)),
				       .members           = db_members(w),
				       .table             = &l->table,
				       .pools             = pools,
				       .n_pools           = POOLS,
				       .exclusion         = w->db.exclusion,
				       .pools_may_exclude = true,
				       .times             = avail_times_of(NULL),
				       .power_on_wait_ms  = POWER_ON_MS};

	l->step_ms = NEVER;
	for (unsigned i = 0; i < POOLS; i++) {
		pools[i]   = (struct avail_stored_pool){w->pools[i].uuid, w->pools[i].uuid.s,
							service[i], 0, w->db.saved[i]};
		extents[i] = set_of(w->pools[i].ranks);
		if ((l->examined & BIT(i)) != 0)
			pools[i].extent = &extents[i];
		if (!rank_set_empty(&w->pools[i].whole_map) &&
		    w->old_rule != OLD_EVERY_POOL_MUST_ANSWER)
			pools[i].whole.used = &w->pools[i].whole_map;
		pools[i].whole.rd_fac   = w->pools[i].rd_fac;
		pools[i].whole.asked_ms = w->pools[i].polled_ms;
		for (EACH(rank, w->db.service[i]))
			service[i][pools[i].n_service_ranks++] = rank;
	}
	leader_read_table(w, &l->table);
	l->seen = w->db.version;
	must(avail_step(l->machine, &in, &l->actions) == 0);
	for (unsigned i = 0; i < POOLS; i++)
		rank_set_fini(&extents[i]);
	vec_foreach (&l->actions.requests, request)
		request_send(w, request, true);
	if (l->actions.again_ms != 0)
		l->step_ms = w->now_ms + l->actions.again_ms;
	if (!l->actions.store)
		drop_changes(l);
}

void
leader_tick(struct world *w)
{
	struct leader *l          = &w->leader;
	unsigned       voters     = hosts_reachable(w) & REPLICA_HOSTS;
	bool           has_quorum = 2 * COUNT(voters) > REPLICAS, ranks_ran = l->ranks_ran;

	if (l->host != 0 && (!has_quorum || (l->host & voters) == 0))
		leader_step_down(w);
	if (l->host == 0) {
		if (has_quorum && w->now_ms >= l->election_ms)
			step_up(w);
		return;
	}
	take_reports(w);
	l->ranks_ran = db_ranks_in(w, SYS_MEMBERS_AVAILABLE) != 0;
	if (ranks_ran && !l->ranks_ran)
		db_await_power_on(w);
	if (l->actions.store) {
		if (l->seen == w->db.version)
			commit(w);
		drop_changes(l);
		leader_wake(w);
		if (draw(w, 100) < w->election_percent)
			leader_step_down(w);
	} else if (w->now_ms >= l->step_ms) {
		step(w);
	}
}
