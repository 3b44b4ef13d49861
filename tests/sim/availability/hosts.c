/*
 * Hosts, their engines, the group map and SWIM. The engines that reach each other share one view,
 * which follows the truth by some seconds. It reports each death and each return once.
 */
#include "sim.h"

#define EPOCH_MS 1800000000000LL

uint64_t
host_wall_ms(const struct world *w, unsigned host)
{
	return (uint64_t)(EPOCH_MS + w->hosts[host].skew_ms) + w->now_ms;
}

unsigned
hosts_reachable(const struct world *w)
{
	return w->powered & ~w->cut;
}

static void
update_up(struct world *w)
{
	unsigned up = w->joined & ~w->cut;

	for (EACH(rank, up ^ w->up)) {
		bool is_up = (up & BIT(rank)) != 0;

		w->hosts[rank].changed_ms = w->now_ms;
		w->hosts[rank].swim_ms =
		    w->now_ms + (is_up ? 500 + draw(w, 6000) : 8000 + draw(w, 20000));
		w->promises[rank].returned = false;
	}
	w->up = up;
}

void
engines_start(struct world *w, unsigned ranks)
{
	for (EACH(rank, ranks & w->powered & ~w->started & ~w->db.removed)) {
		w->started |= BIT(rank);
		w->hosts[rank].join_ms = w->now_ms + 2000 + draw(w, 12000);
	}
}

void
engines_kill(struct world *w, unsigned ranks)
{
	w->started &= ~ranks;
	w->joined &= ~ranks;
	update_up(w);
}

void
hosts_power_off(struct world *w, unsigned hosts, uint64_t boot_ms)
{
	for (EACH(host, hosts))
		w->hosts[host].boot_ms = boot_ms;
	w->powered &= ~hosts;
	w->cut &= ~hosts;
	engines_kill(w, hosts);
	if ((w->leader.host & hosts) != 0)
		leader_step_down(w);
}

/* The new rank joins no pool, so it is left out. The host boots again later, with its storage. */
static void
join_blank(struct world *w, unsigned rank)
{
	struct sys_member            added   = w->db.members[rank];
	struct sys_join_outcome      outcome = {.result = SYS_JOIN_ADDED, .rank = HOSTS};
	struct sys_members           ms      = db_members(w);
	const struct sys_member     *list[HOSTS + 1];
	struct avail_superseded_list found = {0};

	added.rank = HOSTS;
	memcpy(list, ms.v, ms.n * sizeof(const struct sys_member *));
	list[ms.n++] = &added;
	ms.v         = list;
	if (leader_command(w, AVAIL_CMD_SUPERSEDE, BIT(rank), false) != 0)
		must(avail_find_superseded(&ms, &outcome, 1, &found) == 0);
	vec_foreach (&found.list, old)
		db_set_state(w, BIT(old->rank), SYS_MEMBER_EXCLUDED);
	vec_fini(&found.list);
	w->hosts[rank].is_blank = false;
	hosts_power_off(w, BIT(rank), w->now_ms + SECONDS(20 + draw(w, 200)));
}

/* Returns whether the join is admitted. */
static bool
move(struct world *w, unsigned rank)
{
	struct sys_members      ms = db_members(w);
	enum avail_move_verdict verdict =
	    avail_judge_move(&ms, &w->db.members[rank], w->hosts[rank].uri);

	if (verdict == AVAIL_MOVE_EXCLUDE) {
		db_set_state(w, BIT(rank), SYS_MEMBER_STOPPED);
		db_set_state(w, BIT(rank), SYS_MEMBER_EXCLUDED);
	}
	return verdict == AVAIL_MOVE_ADMIT ||
	       (verdict == AVAIL_MOVE_SPREAD && (w->group & BIT(rank)) == 0);
}

/* An incarnation is the host's time. */
static void
join(struct world *w, unsigned rank)
{
	struct sys_member *m = &w->db.members[rank];

	if (m->state == SYS_MEMBER_ADMIN_EXCLUDED || (w->db.removed & BIT(rank)) != 0) {
		engines_kill(w, BIT(rank));
		return;
	}
	if (w->hosts[rank].is_blank) {
		join_blank(w, rank);
		return;
	}
	if (!move(w, rank))
		return;
	memcpy(m->uri, w->hosts[rank].uri, sizeof(w->hosts[rank].uri));
	m->incarnation = MAX(m->incarnation + 1, host_wall_ms(w, rank));
	w->joined |= BIT(rank);
	db_set_state(w, BIT(rank), SYS_MEMBER_JOINED);
}

static void
spread_group_map(struct world *w)
{
	unsigned group = db_ranks_in(w, SYS_MEMBERS_ALL & ~SYS_MEMBERS_EXCLUDED);

	if (group == w->group || w->leader.host == 0) {
		w->group_ms = w->now_ms + 800;
		return;
	}
	if (w->now_ms < w->group_ms)
		return;
	pools_notify(w, (struct events){.dead = w->group & ~group, .alive = group & ~w->group});
	w->group = group;
	w->dead &= group;
}

static void
detect_failures(struct world *w)
{
	struct events events = {0};

	if (w->up == 0) { /* new engines begin with no suspicion */
		w->dead = 0;
		for (EACH(rank, ALL))
			w->hosts[rank].swim_ms = w->now_ms + SECONDS(20);
		return;
	}
	for (EACH(rank, w->group & ~(w->up ^ w->dead)))
		if (w->now_ms >= w->hosts[rank].swim_ms)
			*((w->up & BIT(rank)) != 0 ? &events.alive : &events.dead) |= BIT(rank);
	if ((events.dead | events.alive) == 0)
		return;
	note(w, "SWIM: dead=%#x alive=%#x", events.dead, events.alive);
	w->dead ^= events.dead | events.alive;
	w->leader.reports |= events.dead;
	pools_notify(w, events);
}

void
hosts_tick(struct world *w)
{
	for (EACH(host, ALL & ~hosts_reachable(w))) {
		struct host *h = &w->hosts[host];

		h->reachable_ms = w->now_ms;
		if ((w->powered & BIT(host)) == 0 && w->now_ms >= h->boot_ms) {
			note(w, "host %u boots", host);
			w->powered |= BIT(host);
			engines_start(w, BIT(host));
		} else if ((w->cut & BIT(host)) != 0 && w->now_ms >= h->heal_ms) {
			note(w, "host %u is connected again", host);
			w->cut &= ~BIT(host);
		}
	}
	for (EACH(rank, w->started & ~w->joined & ~w->cut))
		if (w->leader.host != 0 && w->now_ms >= w->hosts[rank].join_ms)
			join(w, rank);
	/* An engine that learns of its exclusion stops, and its server starts it again. */
	if ((w->up & ~w->group) != 0)
		for (EACH(rank, w->up & ~w->group & db_ranks_in(w, SYS_MEMBERS_EXCLUDED))) {
			engines_kill(w, BIT(rank));
			engines_start(w, BIT(rank));
		}
	update_up(w);
	spread_group_map(w);
	detect_failures(w);
}
