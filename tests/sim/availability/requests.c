/* The machine's requests. Each takes time on its way out and back, and may fail on either. */
#include "common/str.h"
#include "sim.h"

#define QUERY_MS 8000

static bool
is_poll(const struct request *r)
{
	return r->kind <= AVAIL_POLL_MAP;
}

static bool
is_for_pool(const struct request *r)
{
	return r->kind >= AVAIL_POOL_QUERY && r->kind <= AVAIL_POOL_RESUME;
}

void
request_send(struct world *w, const struct avail_request *request, bool for_machine)
{
	struct request r = {.for_machine   = for_machine,
			    .kind          = request->kind,
			    .term          = w->leader.term,
			    .id            = request->id,
			    .sent_ms       = w->now_ms,
			    .due_ms        = w->now_ms + draw(w, 600),
			    .ranks         = mask_of(&request->ranks),
			    .self_heal     = request->self_heal,
			    .lists_targets = request->lists_targets,
			    .only_map      = request->only_map,
			    .first_target_only =
				request->targets != NULL && str_eq(request->targets, "0")};

	if (r.kind == AVAIL_RANKS_EXAMINE) {
		w->leader.reports |= r.ranks;
		return;
	}
	if (r.kind == AVAIL_RANKS_START && w->old_rule == OLD_NO_START_AT_THE_LIMIT &&
	    w->db.reservations[slot_of(request->name)]->state == AVAIL_STATE(EXPIRED))
		r.ranks = 0;
	if (is_for_pool(&r))
		r.pool = (unsigned)(request->pool.s[0] - '0');
	else if (is_poll(&r))
		r.poll = ++w->leader.polls;
	else
		r.slot = slot_of(request->name);
	r.deadline_ms =
	    w->now_ms + (r.kind == AVAIL_POOL_QUERY    ? QUERY_MS
			 : r.kind == AVAIL_POOL_RESUME ? avail_times_of(NULL).resume_ms
						       : avail_times_of(NULL).change_ms);
	if (!is_poll(&r) && draw(w, 100) < w->failure_percent)
		r.fate = draw(w, 2) == 0 ? FATE_FAILS : FATE_ANSWER_LOST;
	if (is_for_pool(&r) && draw(w, 100) < w->failure_percent)
		r.due_ms += draw(w, (unsigned)(r.deadline_ms - r.due_ms) / 2);
	check_request(w, &r);
	must(vec_push(&w->requests, r) == 0);
}

/* ---- the receivers ---- */

static void
poll_hosts(struct world *w, struct request *r)
{
	bool is_current = r->kind != AVAIL_POLL_MAP ||
			  w->group == db_ranks_in(w, SYS_MEMBERS_ALL & ~SYS_MEMBERS_EXCLUDED);

	for (EACH(host, ALL)) {
		memcpy(r->hosts[host].addr, w->db.members[host].addr, SYS_ADDR_SIZE);
		r->hosts[host].state =
		    (hosts_reachable(w) & BIT(host)) != 0 ? SYS_REPLY_ANSWERED : SYS_REPLY_SILENT;
	}
	for (EACH(rank, hosts_reachable(w) & w->started)) {
		struct sys_engine_view engine = {.rank     = rank,
						 .answered = (w->up & BIT(rank)) != 0 && is_current,
						 .has_writes = r->kind == AVAIL_POLL_WRITES};

		engine.absent_faults = engine_absent_faults(w, rank);
		engine.uncommitted   = engine.has_writes && engine_has_uncommitted(w, rank);
		if (engine.answered)
			engine.dead = set_of(w->dead & ~BIT(rank));
		for (EACH_POOL(p)) {
			struct sys_partial_updates updates = {p->uuid, p->partial_updates};

			if (engine.has_writes && (p->enabled & BIT(rank)) != 0)
				must(vec_push(&engine.partial_updates, updates) == 0);
		}
		must(vec_push(&r->hosts[rank].engines, engine) == 0);
	}
	if (hosts_reachable(w) != ALL)
		r->due_ms += 1000;
}

static const char *
remove_host(struct world *w, unsigned slot)
{
	if (w->db.reservations[slot] == NULL || w->db.reservations[slot]->phase != PHASE(DRAINED) ||
	    (db_ranks_in(w, SYS_MEMBERS_AVAILABLE) & BIT(slot)) != 0)
		return "the host is not drained and stopped";
	for (EACH_POOL(p))
		if (p->leader == 0 || (p->enabled & BIT(slot)) != 0)
			return "a pool may still use the rank";
	w->db.removed |= BIT(slot);
	db_put(w, slot, NULL);
	return NULL;
}

static void
change_ranks(struct world *w, struct request *r)
{
	unsigned running = r->ranks & db_ranks_in(w, SYS_MEMBERS_AVAILABLE);

	note(w, "ranks %#x get request %d", r->ranks, r->kind);
	if (r->kind == AVAIL_RANKS_START) {
		r->silent = r->ranks & ~hosts_reachable(w);
		engines_start(w, r->ranks & ~r->silent);
	} else if (r->kind == AVAIL_RANKS_EXCLUDE) {
		db_set_state(w, r->ranks & ~running, SYS_MEMBER_EXCLUDED);
	} else if (r->kind == AVAIL_REMOVE_HOST) {
		r->error = remove_host(w, r->slot);
	} else if (r->kind != AVAIL_REMOVE_REPLICA) {
		r->silent = running & ~hosts_reachable(w);
		engines_kill(w, running & ~r->silent);
		db_set_state(w, r->kind == AVAIL_RANKS_RETIRE ? running : running & ~r->silent,
			     SYS_MEMBER_STOPPED);
	}
}

/* A request for a pool is repeated until its service answers, or the time is up. */
static void
deliver(struct world *w, struct request *r)
{
	struct pool *p          = &w->pools[r->pool];
	bool         is_blocked = is_for_pool(r) && (p->leader == 0 || w->now_ms < p->locked_ms);

	if (is_blocked && w->now_ms < r->deadline_ms)
		return;
	r->done   = true;
	r->due_ms = w->now_ms + draw(w, 400);
	if (is_poll(r))
		poll_hosts(w, r);
	else if (r->kind == AVAIL_JUDGE)
		r->verdict =
		    r->fate == FATE_DELIVERED ? facts_judge(w, r->slot, &r->ranks) : AVAIL_UNSURE;
	else if (r->fate == FATE_FAILS || is_blocked)
		r->error = "the request has failed";
	else if (r->kind == AVAIL_POOL_QUERY)
		pool_query(w, p, r->lists_targets, &r->map);
	else if (r->kind == AVAIL_POOL_REINTEGRATE)
		r->error = server_reintegrate(w, p, next_rank(r->ranks, 0), r->first_target_only);
	else if (is_for_pool(r))
		r->error = pool_change(w, p, r->kind, r->ranks, r->self_heal);
	else
		change_ranks(w, r);
	if (r->fate == FATE_ANSWER_LOST) {
		r->error = "the answer was lost";
		r->due_ms += draw(w, QUERY_MS);
	}
}

static void
answer_verdict(struct world *w, const struct request *r)
{
	_cleanup_(rank_set_fini) struct rank_set chosen = set_of(r->ranks);

	must(avail_step_chosen(w->leader.machine, r->id, &chosen) == 0);
	avail_judged(w->leader.machine, r->id, r->verdict, "the verdict is no", w->now_ms);
}

static void
answer(struct world *w, struct request *r)
{
	_cleanup_(rank_set_fini) struct rank_set silent = set_of(r->silent);
	struct sys_members                       ms     = db_members(w);
	struct avail                            *a      = w->leader.machine;
	const struct uuid                       *pool   = &w->pools[r->pool].uuid;

	if (r->error != NULL)
		note(w, "request %d fails: %s", r->kind, r->error);
	if (w->old_rule == OLD_TIMER_IGNORES_REDUNDANCY)
		r->map.rd_fac = HOSTS;
	/* With this value the rule applies only to overdue ranks, as in release 0.4.0. */
	if (w->old_rule == OLD_FAILURES_IGNORE_REDUNDANCY && db_reserved(w) == 0)
		r->map.rd_fac = 0;
	r->map.only_map = r->only_map;
	if (is_poll(r) && r->kind != AVAIL_POLL_MAP)
		leader_polled(w, r);
	if (!r->for_machine)
		return;
	if (r->kind == AVAIL_POOL_QUERY && r->error == NULL)
		w->leader.examined |= BIT(r->pool);
	if (is_poll(r))
		avail_hosts_polled(a, &ms, r->hosts, HOSTS, w->now_ms);
	else if (r->kind == AVAIL_POOL_QUERY)
		avail_pool_queried(a, pool, r->error == NULL ? &r->map : NULL, w->now_ms);
	else if (r->error == POOL_DECLINES || r->error == POOL_WITHHOLDS)
		avail_pool_declined(a, pool,
				    r->error == POOL_WITHHOLDS ? AVAIL_DECLINE_LEADER
							       : AVAIL_DECLINE_DRIVES,
				    w->now_ms);
	else if (is_for_pool(r))
		avail_pool_changed(a, pool, r->error, w->now_ms);
	else if (r->kind == AVAIL_JUDGE)
		answer_verdict(w, r);
	else
		avail_ranks_changed(a, r->id, r->error, &silent);
	leader_wake(w);
}

static void
request_fini(struct request *r)
{
	avail_pool_map_fini(&r->map);
	for (EACH(host, ALL))
		sys_host_view_fini(&r->hosts[host]);
}

/* A request of a former leader still reaches a pool, if it does so within a second. */
static bool
is_void(const struct world *w, const struct request *r)
{
	return r->term != w->leader.term &&
	       (r->done || !is_for_pool(r) || w->now_ms > r->sent_ms + 1000);
}

void
requests_tick(struct world *w)
{
	for (size_t i = w->requests.n; i-- > 0;) {
		struct request *r = &w->requests.v[i];

		if (!is_void(w, r) && !r->done && w->now_ms >= r->due_ms)
			deliver(w, r);
		if (!is_void(w, r) && (!r->done || w->now_ms < r->due_ms))
			continue;
		if (!is_void(w, r))
			answer(w, r);
		request_fini(r);
		vec_remove(&w->requests, i);
	}
}

void
requests_fini(struct world *w)
{
	vec_foreach (&w->requests, r)
		request_fini(r);
	vec_fini(&w->requests);
}
