/* The inputs: faults, and the requests that dmg sends for each command. */
#include "sim.h"

#define FINISH_MS SECONDS(1800)

struct order {
	Admin__Reservation__Kind  kind;
	Admin__Reservation__Phase phase;
	bool                      degrade, drive, force;
};

static Admin__ReserveReq
request_of(struct world *w, struct order o)
{
	Admin__ReserveReq req = ADMIN__RESERVE_REQ__INIT;

	req.kind       = o.kind;
	req.phase      = o.phase;
	req.degrade    = o.degrade;
	req.drive      = o.drive;
	req.force      = o.force;
	req.duration_s = 60 + draw(w, 300);
	return req;
}

/* As a client that judges by itself. What it has seen may be outdated, so it asks for anything. */
static int
send_reserve(struct world *w, unsigned host, Admin__ReserveReq req)
{
	char               rank[] = {(char)('0' + host), '\0'};
	Admin__PoolRanks   rows[POOLS], *list[POOLS];
	Admin__RankTargets first = ADMIN__RANK_TARGETS__INIT, *in_use = &first;

	first.rank    = host;
	first.targets = TEXT("0");
	req.disabled  = list;
	for (unsigned i = 0; i < POOLS; i++) {
		rows[i]          = (Admin__PoolRanks)ADMIN__POOL_RANKS__INIT;
		rows[i].uuid     = w->pools[i].uuid.s;
		rows[i].ranks    = rank;
		rows[i].in_use   = &in_use;
		rows[i].n_in_use = (pool_partial_ranks(&w->pools[i]) & BIT(host)) != 0;
		if (rows[i].n_in_use > 0 ||
		    (w->pools[i].ranks & ~w->pools[i].enabled & BIT(host)) != 0)
			list[req.n_disabled++] = &rows[i];
	}
	return leader_reserve(w, req);
}

static bool
reserve(struct world *w, unsigned host, struct order o)
{
	char             *address = TEXT(slot_name(host));
	Admin__ReserveReq req     = request_of(w, o);

	req.hosts       = address;
	req.addresses   = &address;
	req.n_addresses = 1;
	if (o.drive && w->leader_admits ? !facts_enter(w, &req) : send_reserve(w, host, req) < 0)
		return false;
	w->hosts[host].awaits_release = false;
	return true;
}

/* ---- commands ---- */

static void
enter(struct world *w, unsigned host, struct order o)
{
	note(w, "dmg: reserve h%u", host);
	o.force = draw(w, 3) == 0;
	o.drive = true;
	(void)reserve(w, host, o);
}

static void
leave(struct world *w, unsigned host, bool force)
{
	bool answers = (hosts_reachable(w) & BIT(host)) != 0;

	if (w->db.reservations[host] == NULL)
		return;
	note(w, "dmg: exit h%u", host);
	if (answers)
		engines_start(w, leader_command(w, AVAIL_CMD_START, BIT(host), true));
	w->hosts[host].awaits_release = answers && !force;
	if (force)
		(void)leader_release(w, host, true);
}

static void
rolling_restart(struct world *w)
{
	unsigned          choice = draw(w, 12);
	struct order      o   = {KIND(ROLLING_RESTART), .degrade = choice % 3 == 1, .drive = true};
	Admin__ReserveReq req = request_of(w, o);

	req.drain     = choice % 3 == 2;
	req.max_hosts = choice < 6 ? 0 : choice / 3;
	note(w, "dmg: rolling restart, drain=%d max_hosts=%u", req.drain, req.max_hosts);
	(void)leader_reserve(w, req);
}

static void
stop_ranks(struct world *w, unsigned ranks)
{
	engines_kill(w, ranks & ~w->cut);
	db_set_state(w, ranks & hosts_reachable(w), SYS_MEMBER_STOPPED);
	db_set_state(w, ranks & ~hosts_reachable(w), SYS_MEMBER_UNRESPONSIVE);
}

static void
system_stop(struct world *w)
{
	if (w->cut != 0 || w->joined == 0)
		return;
	note(w, "dmg: system stop");
	stop_ranks(w, leader_command(w, AVAIL_CMD_STOP, ALL, true));
	promise_outage(w);
	for (EACH(host, w->powered))
		if (draw(w, 3) != 0)
			hosts_power_off(w, BIT(host), w->now_ms + SECONDS(10 + draw(w, 100)));
}

static void
system_exclude(struct world *w, unsigned rank)
{
	note(w, "dmg: system exclude %u", rank);
	promise_withdraw(w, rank);
	(void)leader_command(w, AVAIL_CMD_EXCLUDE, BIT(rank), false);
}

/* The ranks that the pool and the engines take for alive. */
static unsigned
usable_ranks(const struct world *w, const struct pool *p)
{
	if (p->leader == 0 || w->db.saved[p - w->pools] != NULL)
		return 0;
	return w->up & ~w->dead & ~p->queued.dead & ~p->taken.dead & ~w->db.ranks[SLOT_POWER_ON] &
	       db_ranks_in(w, SYS_MEMBERS_AVAILABLE);
}

static void
fill(struct world *w, struct pool *p, enum avail_command command, unsigned rank)
{
	unsigned ranks = leader_command(w, command, BIT(rank), false);

	check_filling(w, ranks, command == AVAIL_CMD_POOL_PLACE);
	pool_add_ranks(w, p, ranks);
	(void)pool_reintegrate(w, p, ranks, false);
}

static void
repair(struct world *w)
{
	note(w, "dmg: system start, and reintegrate");
	engines_start(w, hosts_reachable(w) & leader_command(w, AVAIL_CMD_START_SYSTEM, ALL, true));
	for (EACH_POOL(p))
		for (EACH(rank, p->ranks & (~p->enabled | p->second_out) & usable_ranks(w, p)))
			fill(w, p,
			     draw(w, 2) == 0 ? AVAIL_CMD_REINTEGRATE : AVAIL_CMD_POOL_REINTEGRATE,
			     rank);
}

/* Commands for one rank that make no reservation. */
static void
rank_command(struct world *w, unsigned rank)
{
	struct pool *p      = &w->pools[draw(w, POOLS)];
	unsigned     choice = draw(w, 6), usable = usable_ranks(w, p) & BIT(rank);

	note(w, "dmg: command %u for rank %u", choice, rank);
	if (choice == 0 && COUNT(w->joined) > 1 && (hosts_reachable(w) & BIT(rank)) != 0)
		stop_ranks(w, leader_command(w, AVAIL_CMD_STOP, BIT(rank), false));
	else if (choice == 1)
		engines_start(w, hosts_reachable(w) &
				     leader_command(w, AVAIL_CMD_START, BIT(rank), false));
	else if (choice == 2)
		(void)leader_command(w, AVAIL_CMD_CLEAR_EXCLUDE, BIT(rank), false);
	else if (choice == 3 && usable != 0)
		(void)pool_change(w, p, AVAIL_POOL_DRAIN,
				  leader_command(w, AVAIL_CMD_POOL_LEAVE, usable, false), 0);
	else if (choice > 3 && (usable & ~p->ranks) != 0)
		fill(w, p, AVAIL_CMD_POOL_PLACE, rank);
}

static void
command(struct world *w, unsigned host, unsigned reserved)
{
	unsigned choice = draw(w, 28);

	if (choice < 5)
		enter(w, host, (struct order){KIND(MAINTENANCE)});
	else if (choice < 8)
		enter(w, host, (struct order){KIND(MAINTENANCE), .degrade = true});
	else if (choice < 10)
		enter(w, host, (struct order){KIND(MAINTENANCE), PHASE(DRAINING)});
	else if (choice == 10 && host >= REPLICAS)
		enter(w, host, (struct order){KIND(REMOVAL), PHASE(DRAINING)});
	else if (choice < 14)
		rolling_restart(w);
	else if (choice < 19)
		leave(w, reserved, choice == 18);
	else if (choice == 19)
		system_stop(w);
	else if (choice == 20 && (w->up & BIT(host)) == 0)
		system_exclude(w, host);
	else if (choice >= 24)
		rank_command(w, choice == 24 ? reserved : host);
	else
		repair(w);
}

/* ---- faults ---- */

static uint64_t
downtime_ms(struct world *w)
{
	return SECONDS(draw(w, 3) == 0 ? 100 + draw(w, 500) : 5 + draw(w, 60));
}

static void
power_off(struct world *w, unsigned host)
{
	struct host *h      = &w->hosts[host];
	unsigned     choice = draw(w, 10);

	note(w, "host %u goes off%s", host,
	     choice == 0   ? ", and gets another fabric address"
	     : choice == 1 ? ", and boots without its storage"
			   : "");
	hosts_power_off(w, BIT(host), w->now_ms + downtime_ms(w));
	if (choice == 0)
		(void)snprintf(h->uri, sizeof(h->uri), "ofi+tcp://h%u:%u", host, 2 + draw(w, 1000));
	h->is_blank = choice == 1;
}

static void
fault(struct world *w, unsigned host, unsigned reserved)
{
	unsigned choice = draw(w, 16);

	if (choice < 5) {
		power_off(w, choice < 2 ? reserved : host);
	} else if (choice >= 14) {
		power_off(w, host);
		run_for(w, draw(w, 2) == 0 ? 0 : draw(w, 40000));
		power_off(w, next_rank(pick(w, ALL & ~BIT(host)), 0));
	} else if (choice < 7 && (w->joined & BIT(host)) != 0) {
		note(w, "engine %u crashes", host);
		engines_kill(w, BIT(host));
		if (w->leader.host != 0 && (w->cut & BIT(host)) == 0)
			db_set_state(w, BIT(host), SYS_MEMBER_ERRORED);
	} else if (choice == 7) {
		note(w, "the power fails");
		for (EACH(each, ALL))
			hosts_power_off(w, BIT(each), w->now_ms + downtime_ms(w));
		promise_outage(w);
	} else if (choice < 10 && (w->powered & BIT(host)) != 0) {
		note(w, "host %u is cut off", host);
		w->cut |= BIT(host);
		w->hosts[host].heal_ms = w->now_ms + downtime_ms(w);
	} else if (choice == 10) {
		note(w, "the clock of host %u jumps", host % REPLICAS);
		w->hosts[host % REPLICAS].skew_ms = ((int64_t)draw(w, 21) - 10) * 3600 * 1000;
	} else if (choice == 11) {
		w->writers = draw(w, BIT(POOLS));
	} else if (w->leader.host != 0) {
		leader_step_down(w);
	}
}

void
admin_act(struct world *w)
{
	unsigned host     = next_rank(pick(w, ALL & ~w->db.removed), 0);
	unsigned reserved = next_rank(pick(w, db_reserved(w)) ?: BIT(host), 0);

	if (w->has_drive_faults && draw(w, 4) == 0)
		(draw(w, 3) == 0 ? drive_replace : drive_fail)(w,
							       draw(w, 2) == 0 ? reserved : host);
	else if (w->leader.host != 0 && draw(w, 5) < 3)
		command(w,
			draw(w, 5) == 0 && (w->db.removed & BIT(reserved)) == 0 ? reserved : host,
			reserved);
	else
		fault(w, host, reserved);
}

/* A pool refuses a death during the short pause of a new reservation, and no later event wakes it. */
void
admin_race_with_pause(struct world *w)
{
	hosts_power_off(w, BIT(HOSTS - 1), w->now_ms + SECONDS(600));
	for (unsigned i = 0; i < 300 && !pools_are_about_to_exclude(w); i++)
		run_for(w, TICK_MS);
	if (w->leader.host != 0)
		(void)reserve(w, draw(w, HOSTS - 1), (struct order){KIND(MAINTENANCE)});
	for (unsigned i = 0; i < 300 && w->db.exclusion != SYS_POOL_EXCLUSION_RESUMING; i++)
		run_for(w, TICK_MS);
	if (w->leader.host != 0 && draw(w, 2) == 0)
		leader_step_down(w);
	run_for(w, SECONDS(300));
}

/* The pools have queued the rank's death when they get `exclude` back. */
void
admin_degrade_after_hold(struct world *w)
{
	for (unsigned i = 0; i < 2 && w->leader.host != 0; i++) {
		enter(w, HOSTS - 1, (struct order){KIND(MAINTENANCE), .degrade = i == 1});
		run_for(w, SECONDS(10 + draw(w, 80)));
	}
}

/* A drive fails before or during the maintenance of its host, and may be replaced. */
void
admin_maintain_faulty_host(struct world *w)
{
	unsigned host = draw(w, HOSTS), when = draw(w, 3);
	bool     drains = draw(w, 2) == 0;

	if (when != 0)
		drive_fail(w, host);
	run_for(w, SECONDS(draw(w, 80)));
	if (w->leader.host != 0)
		enter(w, host,
		      (struct order){KIND(MAINTENANCE), drains ? PHASE(DRAINING) : PHASE(DOWN),
				     .degrade = !drains});
	run_for(w, SECONDS(draw(w, 200)));
	if (when < 2)
		(when == 0 ? drive_fail : drive_replace)(w, host);
}

void
admin_tick(struct world *w)
{
	for (unsigned host = 0; host < HOSTS && w->leader.host != 0; host++) {
		bool *awaits = &w->hosts[host].awaits_release;

		*awaits &= w->db.reservations[host] != NULL;
		if (*awaits && draw(w, 2) != 0 && (w->up & BIT(host)) != 0)
			*awaits = leader_release(w, host, false) == -ESTALE;
	}
}

/* ---- the end ---- */

/* It forces only what needs a decision: a host that is gone, and a rebuild that cannot finish. */
static void
end_reservations(struct world *w, unsigned gone, bool force)
{
	unsigned awaited = db_reserved(w);

	for (EACH_POOL(p))
		awaited |= p->self_heal != p->own_self_heal ? p->enabled : 0;
	if (w->db.reservations[SLOT_PLAN] != NULL &&
	    (force || !w->db.reservations[SLOT_PLAN]->drive))
		(void)leader_release(w, SLOT_PLAN, false);
	engines_start(w, ~db_reserved(w) | w->db.ranks[SLOT_POWER_ON]);
	for (EACH(host, ALL)) {
		const Admin__Reservation *msg = w->db.reservations[host];
		bool is_out = ((gone | db_ranks_in(w, SYS_MEMBER_ADMIN_EXCLUDED)) & BIT(host)) != 0;
		bool stalls = false;

		for (EACH_POOL(p))
			stalls |= p->leader == 0 || (p->enabled & ~w->up) != 0 ||
				  (p->unrebuilt != 0 && p->own_self_heal != 3);
		if (msg != NULL && msg->phase != PHASE(ENDING) && !msg->drive &&
		    !avail_is_stopping(msg))
			leave(w, host, is_out);
		else if (msg != NULL && force && stalls &&
			 (msg->state == AVAIL_STATE(REINTEGRATING) ||
			  msg->state == AVAIL_STATE(DRAINING_POOLS)))
			leave(w, host, true);
		if ((gone & awaited & db_ranks_in(w, ~SYS_MEMBER_ADMIN_EXCLUDED) & BIT(host)) !=
			0 &&
		    force)
			system_exclude(w, host);
	}
}

void
admin_finish(struct world *w)
{
	unsigned gone  = draw(w, 2) == 0 ? pick(w, ALL & ~w->powered & ~(BIT(REPLICAS) - 1)) : 0;
	uint64_t begin = w->now_ms;

	/* A pool whose service needs the host that is gone cannot be given its policy back. */
	for (EACH_POOL(p))
		if (2 * COUNT(p->service & ~gone & ~w->db.removed &
			      ~db_ranks_in(w, SYS_MEMBER_ADMIN_EXCLUDED)) <=
		    COUNT(p->service))
			gone = 0;
	note(w, "the faults end; gone=%#x", gone);
	w->failure_percent = w->election_percent = w->writers = 0;
	hosts_power_off(w, gone, NEVER);
	run_for(w, SECONDS(draw(w, 2) == 0 ? 400 : 20));
	for (EACH(host, ALL & ~gone))
		w->hosts[host].boot_ms = w->hosts[host].heal_ms = 0;
	(void)leader_command(w, AVAIL_CMD_CLEAR_EXCLUDE, ALL & ~gone, false);
	do {
		run_for(w, SECONDS(40));
		if (w->leader.host != 0)
			end_reservations(w, gone, w->now_ms - begin > FINISH_MS / 2);
	} while (!check_is_restored(w) && w->now_ms - begin < FINISH_MS &&
		 w->violation == NO_VIOLATION);
	if (!check_is_restored(w))
		violate(w, NOT_RESTORED);
	run_for(w, gone != 0 ? SECONDS(300) : 0);
}
