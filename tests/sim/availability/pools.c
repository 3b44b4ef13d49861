/* A model of upstream's pool service: its queue of deaths, its map and its rebuilds. See README.md. */
#include "sim.h"

#define EVENT_DELAY_MS 10000
#define POLL_MS        4000

#define EXCLUDE AVAIL_HEAL_EXCLUDE
#define REBUILD AVAIL_HEAL_REBUILD
#define DELAY   AVAIL_HEAL_DELAY

static unsigned
number(const struct world *w, const struct pool *p)
{
	return (unsigned)(p - w->pools);
}

static void
choose_service(struct world *w, struct pool *p)
{
	p->service &= p->group;
	while (COUNT(p->service) < 3 && (p->enabled & w->up & ~p->service) != 0)
		p->service |= pick(w, p->enabled & w->up & ~p->service);
}

void
pools_create(struct world *w)
{
	static const uint32_t policies[] = {EXCLUDE, REBUILD, EXCLUDE | DELAY};

	for (EACH_POOL(p)) {
		unsigned size = 3 + draw(w, 4);

		(void)snprintf(p->uuid.s, sizeof(p->uuid.s), "%u", number(w, p));
		while (COUNT(p->ranks) < size)
			p->ranks |= pick(w, ALL & ~p->ranks);
		p->enabled = p->group = p->ranks;
		p->version            = 1;
		p->rd_fac             = draw(w, 6) == 0 ? 0 : 1 + draw(w, 2);
		p->self_heal          = draw(w, 8) == 0 ? policies[draw(w, 3)] : EXCLUDE | REBUILD;
		p->own_self_heal      = p->self_heal;
		choose_service(w, p);
		note(w, "pool %u: ranks=%#x service=%#x rd_fac=%u self_heal=%u", number(w, p),
		     p->ranks, p->service, p->rd_fac, p->self_heal);
	}
}

/* ---- the map ---- */

static void
start_rebuild(struct world *w, struct pool *p)
{
	p->delayed = false;
	p->work_ms = 6000 + draw(w, 25000);
}

static void
change_map(struct world *w, struct pool *p)
{
	p->changed_ms = w->now_ms;
	p->version++;
	p->paused = false;
}

static void
heal(struct world *w, struct pool *p)
{
	if ((p->self_heal & DELAY) != 0)
		p->delayed = true;
	else if ((p->self_heal & REBUILD) != 0)
		start_rebuild(w, p);
}

static void
take_second_out(struct world *w, struct pool *p, unsigned ranks)
{
	for (EACH(rank, ranks & ~p->second_out))
		p->second_out_ms[rank] = w->now_ms;
	p->second_out |= ranks;
}

/* The target of a faulty drive stays out, and counts as out since the extension. */
void
pool_add_ranks(struct world *w, struct pool *p, unsigned ranks)
{
	take_second_out(w, p, ranks & ~p->ranks);
	p->ranks |= ranks;
}

unsigned
pool_stuck_ranks(const struct world *w, const struct pool *p)
{
	for (EACH(rank, p->leader))
		if ((w->hosts[rank].faults & ENGINE_FAULT_STUCK_DRAINS) != 0)
			return p->draining;
	return 0;
}

void
pool_exclude_target(struct world *w, struct pool *p, unsigned rank)
{
	if ((p->enabled & ~p->second_out & ~pool_stuck_ranks(w, p) & BIT(rank)) == 0)
		return;
	take_second_out(w, p, BIT(rank));
	p->second_down |= BIT(rank);
	p->unrebuilt |= BIT(rank);
	p->excluded_ms[rank] = w->now_ms;
	change_map(w, p);
	heal(w, p);
}

static void
exclude(struct world *w, struct pool *p, unsigned ranks)
{
	for (EACH(rank, ranks & p->enabled))
		p->excluded_ms[rank] = w->now_ms;
	change_map(w, p);
	if ((ranks & p->enabled) == 0)
		return;
	p->unrebuilt |= ranks & p->enabled & ~p->returning;
	p->second_down |= ranks & p->enabled & p->unrebuilt & ~p->second_out;
	take_second_out(w, p, ranks & p->enabled);
	p->enabled &= ~ranks;
	p->draining &= ~ranks;
	p->returning &= ~ranks;
	heal(w, p);
}

/* A rebuild needs every enabled rank. A delayed one covers nothing. */
static void
rebuild(struct world *w, struct pool *p)
{
	if (p->work_ms == 0 || (p->enabled & ~w->up) != 0)
		return;
	p->work_ms -= MIN(p->work_ms, (uint64_t)TICK_MS);
	if (p->work_ms > 0)
		return;
	p->second_down &= p->delayed ? ALL : 0;
	p->unrebuilt &= p->delayed ? ~p->returning | p->second_down : 0;
	take_second_out(w, p, p->draining);
	p->enabled &= ~p->draining;
	p->draining = p->returning = 0;
	p->delayed &= p->unrebuilt != 0;
	change_map(w, p);
	note(w, "pool %u has rebuilt: enabled=%#x", number(w, p), p->enabled);
}

/* ---- the queue ---- */

/* A rank has one entry: its latest event. */
static void
merge(struct events *into, struct events later)
{
	into->dead  = (into->dead & ~later.alive) | later.dead;
	into->alive = (into->alive & ~later.dead) | later.alive;
}

static void
enqueue(struct world *w, struct pool *p, struct events events)
{
	if (p->leader == 0 || (events.dead | events.alive) == 0)
		return;
	merge(&p->queued, events);
	p->event_ms = w->now_ms;
	p->paused   = false;
}

void
pools_notify(struct world *w, struct events events)
{
	for (EACH_POOL(p))
		enqueue(w, p, events);
}

bool
pools_are_about_to_exclude(struct world *w)
{
	for (EACH_POOL(p))
		if (p->queued.dead != 0 && w->now_ms + TICK_MS == p->event_ms + EVENT_DELAY_MS)
			return true;
	return false;
}

static bool
exceeds_engine_limit(const struct world *w, const struct pool *p, unsigned ranks)
{
	return COUNT(p->unrebuilt | (ranks & p->enabled)) > w->max_failed;
}

/* The policies are read first, also if no dead rank belongs to the pool. Nothing takes a yes back. */
static void
ask_leader(struct world *w, struct pool *p)
{
	unsigned ranks = p->taken.dead & p->group & ~pool_stuck_ranks(w, p);

	p->may_exclude = leader_allows_exclusion(w) && (p->self_heal & EXCLUDE) != 0;
	if (p->may_exclude && ranks != 0 && !exceeds_engine_limit(w, p, ranks))
		check_exclusion(w, p, ranks & p->enabled);
}

/* All or none. */
static bool
exclude_dead(struct world *w, struct pool *p, unsigned dead)
{
	unsigned ranks = dead & p->group & ~pool_stuck_ranks(w, p);

	if (!p->may_exclude)
		return false;
	if (ranks == 0)
		return true;
	if (exceeds_engine_limit(w, p, ranks))
		return false;
	note(w, "pool %u evicts %#x: enabled=%#x unrebuilt=%#x", number(w, p), ranks, p->enabled,
	     p->unrebuilt);
	/* A drain that was copying from or to a dead rank fails, and its targets stay in use. */
	if ((ranks & p->enabled) != 0 && p->version % 2 == 0)
		p->draining = 0;
	exclude(w, p, ranks);
	p->group &= ~ranks;
	return true;
}

static void
handle_events(struct world *w, struct pool *p)
{
	struct events later = p->queued;
	bool          more  = (later.dead | later.alive) != 0;

	if (p->taken.dead == 0 && more && !p->paused && w->now_ms >= p->event_ms + EVENT_DELAY_MS) {
		p->taken       = later;
		p->queued      = (struct events){0};
		p->answer_ms   = w->now_ms + draw(w, 600);
		p->may_exclude = false;
	} else if (p->taken.dead != 0 && w->now_ms >= p->answer_ms && w->leader.host != 0) {
		if (!p->may_exclude)
			ask_leader(w, p);
		if (p->may_exclude && w->now_ms < p->locked_ms)
			return;
		if (!exclude_dead(w, p, p->taken.dead)) {
			p->paused = !more;
			p->queued = p->taken;
			merge(&p->queued, later);
		}
		p->taken = (struct events){0};
	}
}

/* A new leader of the service asks the management service first. Its queue has the present deaths. */
static void
elect(struct world *w, struct pool *p)
{
	bool has_quorum = 2 * COUNT(p->service & w->up) > COUNT(p->service);

	if (p->leader != 0 && (!has_quorum || (p->leader & w->up & p->service) == 0)) {
		note(w, "pool %u has no service", number(w, p));
		p->leader    = 0;
		p->locked_ms = 0;
		p->queued = p->taken = (struct events){0};
	}
	if (p->leader != 0 || !has_quorum || w->leader.host == 0) {
		p->election_ms = w->now_ms + 6000;
	} else if (w->now_ms >= p->election_ms) {
		p->leader = pick(w, p->service & w->up);
		note(w, "pool %u is led by %#x", number(w, p), p->leader);
		enqueue(w, p, (struct events){.dead = p->group & (w->dead | ~w->group)});
	}
}

/* A new client's broadcast waits for a rank that is down, but still in the system's group. */
static void
connect_client(struct world *w, struct pool *p)
{
	if (!w->has_new_clients || w->now_ms < p->locked_ms + SECONDS(1) ||
	    (p->enabled & w->group & ~w->up & ~db_reserved(w)) == 0 || draw(w, 100) != 0)
		return;
	p->locked_ms = w->now_ms + avail_times_of(NULL).rpc_ms;
	note(w, "pool %u is locked", number(w, p));
}

static void
poll_map(struct world *w, struct pool *p)
{
	if (w->leader.host == 0 || w->now_ms < p->locked_ms || w->now_ms < p->polled_ms + POLL_MS)
		return;
	p->polled_ms = w->now_ms;
	rank_set_fini(&p->whole_map);
	if (p->unrebuilt == 0 && p->work_ms == 0)
		p->whole_map = set_of(p->enabled);
}

void
pools_tick(struct world *w)
{
	for (EACH_POOL(p)) {
		elect(w, p);
		if (p->leader == 0 || (w->writers & BIT(number(w, p))) == 0)
			p->idle_ms = w->now_ms;
		if (p->leader == 0)
			continue;
		handle_events(w, p);
		connect_client(w, p);
		poll_map(w, p);
		rebuild(w, p);
		choose_service(w, p);
		p->partial_updates += (w->writers & BIT(number(w, p))) != 0;
		if (w->leader.host != 0 && w->db.service[number(w, p)] != p->service) {
			w->db.service[number(w, p)] = p->service;
			leader_wake(w);
		}
	}
}

/* ---- requests ---- */

const char POOL_DECLINES[] = "no target can return";

/* A rank that is partly in use and down does not answer for its targets. */
void
pool_query(const struct world *w, const struct pool *p, bool lists_targets,
	   struct avail_pool_map *ret)
{
	unsigned partial = pool_partial_ranks(p), out = p->ranks & ~p->enabled;

	*ret = (struct avail_pool_map){
	    .used =
		set_of(p->enabled & (w->old_rule == OLD_DISABLED_RANK_IS_EMPTY ? ~partial : ALL)),
	    .disabled      = set_of(out | partial),
	    .rebuilt_ranks = set_of((out & ~p->unrebuilt) | (partial & w->up & ~p->second_down)),
	    .version       = p->version,
	    .rebuilt       = p->work_ms,
	    .rd_fac        = p->rd_fac,
	    .self_heal     = p->self_heal,
	    .has_leader    = true,
	    .leader        = (uint32_t)__builtin_ctz(p->leader),
	    .degraded      = p->unrebuilt != 0,
	    .busy          = p->work_ms > 0 || p->delayed};
	for (EACH(rank, lists_targets ? partial & w->up : 0))
		must(vec_push(&ret->partial, (struct avail_targets){rank, strdup("0")}) == 0);
}

const char *
pool_reintegrate(struct world *w, struct pool *p, unsigned ranks, bool first_target_only)
{
	struct health_gate gate  = health_gate_decide((struct health_gate_input){
	     .work = HEALTH_WORK_RETURN, .has_blocked_targets = (ranks & w->faulty) != 0});
	unsigned           first = ranks & ~p->enabled;
	unsigned second = first_target_only || gate.omits_blocked ? 0 : ranks & p->second_out;

	note(w, "pool %u reintegrates: first=%#x second=%#x", number(w, p), first, second);
	rank_set_fini(&p->whole_map);
	if ((ranks & ~w->up) != 0)
		return "a rank does not answer";
	if ((first | second) == 0)
		return (ranks & w->faulty) != 0 && !first_target_only ? POOL_DECLINES : NULL;
	if ((ranks & p->draining) != 0)
		return "the rank is being drained";
	if ((second & w->faulty) != 0)
		violate(w, FAULTY_TARGET_RETURNED);
	p->returning |= first | second;
	p->enabled |= ranks;
	p->group |= ranks;
	p->second_out &= ~second;
	p->second_down &= ~second;
	p->work_ms = 6000 + draw(w, 25000);
	change_map(w, p);
	return NULL;
}

const char *
pool_change(struct world *w, struct pool *p, enum avail_request_kind kind, unsigned ranks,
	    uint32_t self_heal)
{
	note(w, "pool %u gets request %d: ranks=%#x self_heal=%u", number(w, p), kind, ranks,
	     self_heal);
	if (ranks != 0)
		rank_set_fini(&p->whole_map);
	if (kind == AVAIL_POOL_RESUME && w->leader.skips_resumes)
		return NULL;
	if (kind == AVAIL_POOL_SET_POLICY)
		p->self_heal = self_heal;
	if (kind == AVAIL_POOL_SET_POLICY || kind == AVAIL_POOL_RESUME) {
		p->paused &= (p->self_heal & EXCLUDE) == 0;
	} else if (kind == AVAIL_POOL_REBUILD && p->unrebuilt != 0) {
		start_rebuild(w, p);
	} else if (kind == AVAIL_POOL_EXCLUDE && (ranks & p->enabled) != 0) {
		if ((ranks & pool_stuck_ranks(w, p)) != 0)
			return "the pool is draining the rank";
		if (exceeds_engine_limit(w, p, ranks))
			return "too many ranks have failed";
		exclude(w, p, ranks);
	} else if (kind == AVAIL_POOL_DRAIN && (ranks & p->enabled & ~p->draining) != 0) {
		if ((ranks & p->returning) != 0)
			return "the rank is being reintegrated";
		if (COUNT(p->enabled & ~p->draining & ~ranks) < 2)
			return "too few ranks would remain";
		p->draining |= ranks & p->enabled;
		p->work_ms = 6000 + draw(w, 25000);
		change_map(w, p);
	}
	return NULL;
}
