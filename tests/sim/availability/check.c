/*
 * The oracle. It records what commands and outages promise, and compares that with what the pools
 * do. It knows the truth about the hosts, and nothing of the machine's memory.
 */
#include "common/str.h"
#include "sim.h"

#define NOTICE_MS  SECONDS(10)  /* no leader knows of a change at once */
#define STUCK_MS   SECONDS(240) /* for which a dead rank may stay in a pool */
#define RETURN_MS  SECONDS(100) /* for which a rank that has returned may count as absent */
#define EVICTED_MS SECONDS(40)
#define STALLED_MS SECONDS(330)

void
violate(struct world *w, enum violation v)
{
	if (w->violation != NO_VIOLATION)
		return;
	note(w, "VIOLATION %d: up=%#x dead=%#x group=%#x", v, w->up, w->dead, w->group);
	for (EACH_POOL(p))
		note(w,
		     "pool %s: enabled=%#x unrebuilt=%#x service=%#x leader=%#x self_heal=%u "
		     "queued=%#x paused=%d delayed=%d",
		     p->uuid.s, p->enabled, p->unrebuilt, p->service, p->leader, p->self_heal,
		     p->queued.dead, p->paused, p->delayed);
	w->violation = v;
}

/* ---- promises ---- */

void
promise_withdraw(struct world *w, unsigned rank)
{
	w->promises[rank] = w->displaced[rank] = (struct promise){0};
}

/* With 0 ms the rank is not protected. */
static void
promise_reservation(struct world *w, unsigned rank, uint64_t ms, bool until_back)
{
	struct promise outage =
	    w->promises[rank].after_outage ? w->promises[rank] : w->displaced[rank];

	promise_withdraw(w, rank);
	if (ms != 0 && w->db.members[rank].state != SYS_MEMBER_ADMIN_EXCLUDED)
		w->promises[rank] = (struct promise){.until_ms     = w->now_ms + ms,
						     .protected_ms = w->now_ms,
						     .until_back   = until_back};
	if (outage.until_ms != NEVER && (w->up & BIT(rank)) == 0)
		w->displaced[rank] = outage;
}

/* Only a hold protects, and not a rank that went down as a drained one. */
void
promise_command(struct world *w, const Admin__Reservation *msg, uint64_t ms)
{
	unsigned                  rank = slot_of(msg->name);
	const Admin__Reservation *old  = w->db.reservations[rank];

	if (msg->degrade || reservation_is_drain(msg) ||
	    (old != NULL && reservation_is_drain(old) && (w->up & BIT(rank)) == 0))
		promise_reservation(w, rank, 0, false);
	else
		promise_reservation(w, rank, ms, msg->kind == KIND(RESTART));
}

/* A host's own reservation goes first, unless its data is still to be drained. */
void
promise_outage(struct world *w)
{
	for (EACH(rank, db_ranks_in(w, SYS_MEMBERS_ALL & ~SYS_MEMBERS_EXCLUDED))) {
		const Admin__Reservation *own = w->db.reservations[rank];

		if (own == NULL || own->phase == PHASE(ENDING) || own->phase == PHASE(DRAINING))
			w->promises[rank] = (struct promise){
			    .until_ms = NEVER, .until_back = true, .after_outage = true};
	}
}

static void
follow_promise(struct world *w, unsigned rank)
{
	struct promise *p     = &w->promises[rank];
	bool            is_up = (w->up & BIT(rank)) != 0;

	if (is_up)
		w->displaced[rank] = (struct promise){0};
	if (p->until_ms == NEVER && w->up != 0)
		p->until_ms = w->now_ms + POWER_ON_MS;
	if (w->now_ms < p->until_ms || db_protects(w, rank))
		p->protected_ms = w->now_ms;
	p->returned |= is_up && w->now_ms - p->protected_ms <= TICK_MS;
	p->was_down |= (w->joined & BIT(rank)) == 0;
	if (is_up && ((p->until_back && p->was_down) || w->now_ms - p->protected_ms > TICK_MS))
		p->until_ms = 0;
}

/* The command is about to return, and says that the host may be shut down. */
static void
check_hold(struct world *w, unsigned rank, const Admin__Reservation *msg)
{
	const Admin__Reservation *old = w->db.reservations[rank];

	if (msg->kind != KIND(MAINTENANCE) || msg->phase != PHASE(DOWN) || msg->degrade ||
	    old == NULL || old->state != AVAIL_STATE(STOPPING) ||
	    msg->state != AVAIL_STATE(RESERVED) || !str_empty(msg->error))
		return;
	/* The engines have not missed a host that is cut off, so it may be cut only from the leader. */
	if (!msg->force && (w->joined & w->cut & ~w->dead & BIT(rank)) != 0 && w->up != 0 &&
	    w->hosts[rank].changed_ms + NOTICE_MS < w->now_ms &&
	    (db_ranks_in(w, SYS_MEMBERS_AVAILABLE) & BIT(rank)) != 0)
		violate(w, RUNNING_HOST_CALLED_DOWN);
}

/* A command that was refused leaves what an outage has promised. */
static void
follow_displaced(struct world *w, unsigned rank, const Admin__Reservation *msg)
{
	if (msg->state == AVAIL_STATE(NEW) || msg->state == AVAIL_STATE(CHECKING) ||
	    msg->state == AVAIL_STATE(FLUSHING) ||
	    (msg->state == AVAIL_STATE(RESERVED) && msg->drive))
		return;
	if (msg->phase == PHASE(ENDING) && !str_empty(msg->error) &&
	    w->now_ms < w->displaced[rank].until_ms)
		w->promises[rank] = w->displaced[rank];
	w->displaced[rank] = (struct promise){0};
}

/* A rank that goes down ends its reintegration, and so does an administrator. */
static bool
is_steady(const struct world *w, unsigned rank)
{
	return (w->up & db_ranks_in(w, SYS_MEMBERS_AVAILABLE) & BIT(rank)) != 0 &&
	       w->hosts[rank].forced_ms != w->now_ms &&
	       w->hosts[rank].changed_ms + NOTICE_MS < w->now_ms;
}

/* The end of a drain, and the end of a return that no command has cut short. */
static void
check_targets(struct world *w, unsigned rank, const Admin__Reservation *msg)
{
	const Admin__Reservation *old = w->db.reservations[rank];

	if (old == NULL || old->state == msg->state)
		return;
	for (EACH_POOL(p)) {
		if (old->state == AVAIL_STATE(DRAINING_POOLS) &&
		    msg->state == AVAIL_STATE(CHECKING) && (p->enabled & BIT(rank)) != 0)
			violate(w, DRAIN_LEFT_DATA);
		/* An administrator's exclusion keeps the rank from returning. */
		if (w->db.members[rank].state != SYS_MEMBER_ADMIN_EXCLUDED &&
		    old->state == AVAIL_STATE(REINTEGRATING) &&
		    msg->state == AVAIL_STATE(RESTORING) && is_steady(w, rank) &&
		    (p->taken_out & ~p->enabled & BIT(rank)) != 0 &&
		    ((p->withheld & BIT(rank)) == 0 || strstr(msg->error, "stays out") == NULL))
			violate(w, EXIT_LEFT_TARGET_OUT);
		/* It has given up what is still out, also if another one replaces it at once. */
		if (msg->state == AVAIL_STATE(RESTORING))
			p->taken_out &= ~BIT(rank);
	}
}

/* The steps that the leader makes for a rolling restart. */
static void
check_step(struct world *w, unsigned rank, const Admin__Reservation *msg)
{
	const Admin__Reservation *old  = w->db.reservations[rank],
				 *plan = w->db.reservations[SLOT_PLAN];
	unsigned step                  = BIT(rank);

	if (!reservation_is_step(msg))
		return;
	if (old != NULL && reservation_is_step(old) && reservation_is_drain(old)) {
		if (msg->state == AVAIL_STATE(CONVERGING))
			violate(w, DRAINED_STEP_NOT_RETURNED);
		if (old->state == AVAIL_STATE(RESTARTING) && reservation_is_reintegrating(msg))
			w->states |= REACHED_DRAINED_STEP;
	}
	if (old != NULL || !msg->drive || plan == NULL)
		return;
	for (EACH(other, ALL))
		if (w->db.reservations[other] != NULL &&
		    reservation_is_step(w->db.reservations[other]))
			step |= BIT(other);
	if (COUNT(step) == 1)
		return;
	w->states |= REACHED_SHARED_STEP;
	if (COUNT(step) > plan->max_hosts || COUNT(step & (BIT(REPLICAS) - 1)) > REPLICAS / 2)
		violate(w, STEP_TOO_LARGE);
	for (EACH_POOL(p))
		if (!plan->drain && p->changed_ms + NOTICE_MS < w->now_ms &&
		    COUNT(step & p->enabled) > p->rd_fac)
			violate(w, STEP_TOO_LARGE);
}

void
check_move(struct world *w, unsigned slot, const Admin__Reservation *msg)
{
	w->states |= BIT(msg->state);
	if (slot < HOSTS) {
		check_hold(w, slot, msg);
		check_step(w, slot, msg);
		check_targets(w, slot, msg);
		check_writes(w, slot, msg);
		follow_displaced(w, slot, msg);
		/* The time without progress counts for each state anew. */
		if (w->db.reservations[slot] != NULL &&
		    w->db.reservations[slot]->state != msg->state)
			w->hosts[slot].stalled_ms = 0;
	}
	if (slot < HOSTS && msg->state == AVAIL_STATE(EXCLUDING))
		w->hosts[slot].excluded_by = (w->dead & BIT(slot)) != 0 ? w->leader.term : NEVER;
	/* A command that was refused promises nothing. */
	if (slot < HOSTS && msg->phase == PHASE(ENDING) && !w->promises[slot].after_outage)
		w->promises[slot].until_ms = 0;
	if (slot < HOSTS && msg->degrade && msg->state == AVAIL_STATE(NEW))
		promise_reservation(w, slot, 0, false);
	if (slot < HOSTS && msg->phase == PHASE(DRAINED))
		promise_withdraw(w, slot);
	for (EACH(rank, msg->state == AVAIL_STATE(EXPIRED) ? w->db.ranks[slot] : 0))
		if (w->promises[rank].after_outage == (slot == SLOT_POWER_ON) &&
		    w->now_ms + TICK_MS < w->promises[rank].until_ms)
			violate(w, WAIT_ENDED_EARLY);
}

/* A pool's map does not name the ranks that it reintegrates. It only shows that some are missing. */
static unsigned
known_unrebuilt(const struct world *w, const struct pool *p)
{
	unsigned named = p->unrebuilt & (~p->returning | p->second_down);

	for (EACH(rank, p->unrebuilt))
		if (w->db.reservations[rank] != NULL &&
		    w->db.reservations[rank]->state == AVAIL_STATE(REINTEGRATING))
			named |= BIT(rank);
	return named != 0 ? named : p->unrebuilt & -p->unrebuilt;
}

/* Only a running rank can say which of its targets are in use. */
static bool
was_down_at_admission(const struct world *w, const struct pool *p, unsigned rank)
{
	const Admin__Reservation *msg = w->db.reservations[rank];
	const char               *targets =
            msg != NULL
			      ? reservation_targets_before(reservation_disabled_before(msg, p->uuid.s), rank)
			      : NULL;

	return targets != NULL && str_empty(targets);
}

void
check_request(struct world *w, const struct request *r)
{
	struct pool              *p   = &w->pools[r->pool];
	const Admin__Reservation *msg = w->db.reservations[r->slot];
	unsigned                  out = r->ranks;

	if (r->kind == AVAIL_POOL_SET_POLICY && !p->had_reserved_rank && p->endangered_ms == 0)
		violate(w, OTHER_POOL_CHANGED);
	/* A pool excludes all ranks of a mass failure or none. A command would take them one by one. */
	for (EACH(rank, r->kind == AVAIL_POOL_EXCLUDE ? r->ranks : 0))
		if (w->db.reservations[rank] == NULL || !w->db.reservations[rank]->degrade)
			violate(w, LEADER_EXCLUDED_RANK);
	if (r->kind == AVAIL_POOL_EXCLUDE || r->kind == AVAIL_POOL_DRAIN)
		p->taken_out |= r->ranks;
	for (EACH(rank, r->kind == AVAIL_POOL_REINTEGRATE && !r->first_target_only
			    ? r->ranks & p->second_out
			    : 0))
		if (p->second_out_ms[rank] + NOTICE_MS < w->hosts[rank].unreserved_ms &&
		    !was_down_at_admission(w, p, rank))
			violate(w, EXIT_RETURNED_TOO_MUCH);
	for (EACH(rank, r->kind == AVAIL_RANKS_START ? r->ranks : 0))
		w->promises[rank].start_was_due = true;
	for (EACH_POOL(user))
		if (r->kind == AVAIL_RANKS_STOP && msg->state == AVAIL_STATE(REINTEGRATING) &&
		    (user->enabled & ~user->returning & r->ranks) != 0)
			violate(w, EXIT_STOPPED_USED_RANK);
	if (r->kind == AVAIL_RANKS_STOP && msg->state == AVAIL_STATE(REINTEGRATING) &&
	    (w->hosts[r->slot].faults & ENGINE_FAULT_SKIPPED_OBJECTS) == 0)
		violate(w, NEEDLESS_PRECAUTION);
	/* The step of a rolling restart is a hold that the leader has made. */
	if (r->kind == AVAIL_RANKS_STOP && msg->kind == KIND(RESTART) && reservation_is_hold(msg) &&
	    w->promises[r->slot].until_ms == 0 && msg->left_ms > SECONDS(3600))
		promise_reservation(w, r->slot, SECONDS(3600), true);
	for (EACH(rank, known_unrebuilt(w, p)))
		out |= p->excluded_ms[rank] + NOTICE_MS < w->now_ms ? BIT(rank) : 0;
	if (r->kind == AVAIL_POOL_EXCLUDE && COUNT(out) > p->rd_fac)
		violate(w, DEGRADED_TOO_FAR);
}

void
check_filling(struct world *w, unsigned ranks, bool are_new)
{
	for (EACH(rank, ranks)) {
		const Admin__Reservation *msg = w->db.reservations[rank];

		if (msg != NULL &&
		    (are_new ? msg->phase != PHASE(ENDING) : reservation_is_drain(msg)))
			violate(w, RESERVED_RANK_GOT_DATA);
	}
}

/* ---- exclusions ---- */

/* Ranks that failed after the rank's protection had ended are not the timer's doing. */
static void
check_timer(struct world *w, const struct pool *p, unsigned ranks, unsigned rank)
{
	const struct promise *promise = &w->promises[rank];
	unsigned              failed  = BIT(rank);

	if (!promise->start_was_due && (hosts_reachable(w) & ~w->started & BIT(rank)) != 0 &&
	    w->hosts[rank].reachable_ms + NOTICE_MS < promise->until_ms &&
	    w->hosts[rank].changed_ms + NOTICE_MS < promise->until_ms)
		violate(w, LIVE_HOST_EXCLUDED);
	for (EACH(other, ranks | known_unrebuilt(w, p))) {
		uint64_t since = (p->unrebuilt & BIT(other)) != 0 ? p->excluded_ms[other]
								  : w->hosts[other].changed_ms;

		failed |= since + NOTICE_MS < promise->protected_ms ? BIT(other) : 0;
	}
	if (COUNT(failed) > p->rd_fac &&
	    w->hosts[rank].changed_ms + NOTICE_MS < promise->protected_ms)
		violate(w, BEYOND_REDUNDANCY);
}

void
check_exclusion(struct world *w, const struct pool *p, unsigned ranks)
{
	for (EACH(rank, ranks)) {
		const struct promise *promise = &w->promises[rank];

		if (w->now_ms < promise->until_ms)
			violate(w, PROTECTED_RANK_LEFT);
		else if (promise->returned)
			violate(w, RETURNED_RANK_LEFT);
		else if (promise->until_ms != 0)
			check_timer(w, p, ranks, rank);
	}
	if (p->rd_fac > 0 && COUNT(ranks | known_unrebuilt(w, p)) > p->rd_fac &&
	    (ranks & ~db_ranks_in(w, SYS_MEMBER_ADMIN_EXCLUDED)) != 0)
		violate(w, FAILURES_BEYOND_REDUNDANCY);
}

/* Whether the pool's absent ranks exceed its redundancy, as far as the leader can know. */
static bool
is_endangered(const struct world *w, const struct pool *p)
{
	unsigned absent = ~w->up | w->dead | ~db_ranks_in(w, SYS_MEMBERS_AVAILABLE);

	for (EACH(rank, w->up))
		absent |= w->now_ms - w->hosts[rank].changed_ms < RETURN_MS &&
				  w->hosts[rank].changed_ms != 0
			      ? BIT(rank)
			      : 0;
	absent &= p->enabled;
	return p->rd_fac > 0 && absent != 0 &&
	       COUNT(absent | p->unrebuilt) +
		       ((p->unrebuilt & ~p->returning) == 0 && p->unrebuilt != 0) >
		   p->rd_fac;
}

/* Whether nothing excuses the pool from excluding its dead ranks. */
static bool
must_exclude(struct world *w, const struct pool *pool)
{
	unsigned dead = pool->enabled & ~w->up & ~pool_stuck_ranks(w, pool);

	if (dead == 0 || pool->leader == 0 || w->leader.host == 0 ||
	    (pool->own_self_heal & AVAIL_HEAL_EXCLUDE) == 0 ||
	    COUNT(dead | pool->unrebuilt) > w->max_failed || (pool->ranks & db_reserved(w)) != 0 ||
	    w->db.reservations[SLOT_POWER_ON] != NULL ||
	    (is_endangered(w, pool) && (dead & ~db_ranks_in(w, SYS_MEMBER_ADMIN_EXCLUDED)) != 0))
		return false;
	/* A pool that cannot be asked may have a protected rank, so all pools wait for it. */
	for (EACH_POOL(p))
		if (p->leader == 0 && db_reserved(w) != 0 &&
		    w->db.exclusion == SYS_POOL_EXCLUSION_PAUSED)
			return false;
	return true;
}

/* Under one leader, and while its requests arrive. */
static void
check_waits(struct world *w, unsigned rank)
{
	const Admin__Reservation *msg = w->db.reservations[rank];
	struct host              *h   = &w->hosts[rank];
	bool calm    = msg != NULL && w->leader.host != 0 && w->failure_percent == 0 && w->up != 0;
	bool evicted = calm && msg->state == AVAIL_STATE(EVICTING) && msg->degrade &&
		       h->excluded_by == w->leader.term;
	bool stalled =
	    calm && str_empty(msg->note) &&
	    (msg->state == AVAIL_STATE(DRAINING_POOLS) || msg->state == AVAIL_STATE(REINTEGRATING));

	if ((w->up & BIT(rank)) != 0)
		h->excluded_by = NEVER;
	for (EACH_POOL(p)) {
		evicted &= (p->group & BIT(rank)) == 0 && p->leader != 0;
		stalled &= p->work_ms == 0 || p->leader == 0 || (p->enabled & ~w->up) != 0;
		stalled &= p->changed_ms + TICK_MS < w->now_ms;
	}
	h->evicted_ms = evicted ? h->evicted_ms + TICK_MS : 0;
	h->stalled_ms = stalled ? h->stalled_ms + TICK_MS : 0;
	if (h->evicted_ms > EVICTED_MS)
		violate(w, NEEDLESS_EVICTION_WAIT);
	if (h->stalled_ms > STALLED_MS)
		violate(w, STALL_NOT_REPORTED);
}

/* While all other hosts answer, a rank that their engines consider dead leaves the system at once. */
static void
check_membership(struct world *w)
{
	bool calm =
	    w->dead != 0 && COUNT(ALL & ~w->up) == 1 && w->leader.host != 0 && db_is_idle(w);

	for (EACH(rank, ALL)) {
		struct host *h   = &w->hosts[rank];
		bool         due = calm && (w->dead & ~w->up & BIT(rank)) != 0 &&
			   (w->db.members[rank].state & SYS_MEMBERS_EXCLUDED) == 0;

		h->dead_ms = due ? h->dead_ms + TICK_MS : 0;
		if (h->dead_ms > 2 * NOTICE_MS)
			violate(w, DEAD_RANK_STAYS_MEMBER);
	}
}

/* The first failure of a system that has had its leader since the start. */
static void
check_pause(struct world *w)
{
	bool needless = w->db.exclusion == SYS_POOL_EXCLUSION_PAUSED && COUNT(ALL & ~w->up) == 1 &&
			w->leader.term == 0 && w->leader.host != 0 && w->db.version == 0;

	for (EACH(rank, w->up))
		needless &= w->hosts[rank].changed_ms == 0;
	for (EACH_POOL(p))
		needless &= !rank_set_empty(&p->whole_map);
	w->needless_pause_ms = needless ? w->needless_pause_ms + TICK_MS : 0;
	if (w->needless_pause_ms > NOTICE_MS)
		violate(w, NEEDLESS_PAUSE);
}

void
check_tick(struct world *w)
{
	unsigned reserved = db_reserved(w);

	for (unsigned rank = 0; rank < HOSTS; rank++)
		if (w->promises[rank].until_ms != 0)
			follow_promise(w, rank);
	for (EACH(rank, ALL))
		check_waits(w, rank);
	for (EACH(rank, ALL & ~reserved))
		w->hosts[rank].unreserved_ms = w->now_ms;
	check_membership(w);
	check_pause(w);
	for (EACH_POOL(p)) {
		p->taken_out &= reserved;
		p->had_reserved_rank = (p->ranks & reserved) != 0 ||
				       (p->had_reserved_rank && w->db.saved[p - w->pools] != NULL);
		/* The leader may judge by a map from before the end of a rebuild. */
		if (is_endangered(w, p) || (p->rd_fac > 0 && (p->enabled & ~w->up) != 0 &&
					    w->now_ms - p->changed_ms < 2 * NOTICE_MS))
			p->endangered_ms = w->now_ms;
		else if (w->db.saved[p - w->pools] == NULL &&
			 w->now_ms - p->endangered_ms > RETURN_MS)
			p->endangered_ms = 0;
		p->stuck_ms = must_exclude(w, p) ? p->stuck_ms + TICK_MS : 0;
		if (p->stuck_ms > STUCK_MS)
			violate(w, DEAD_RANK_STAYS);
	}
}

bool
check_is_restored(const struct world *w)
{
	for (const struct pool *p = w->pools; p < w->pools + POOLS; p++)
		if (p->self_heal != p->own_self_heal ||
		    (p->delayed && p->work_ms == 0 && (p->self_heal & AVAIL_HEAL_REBUILD) != 0))
			return false;
	return db_is_idle(w);
}
