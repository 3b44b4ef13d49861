/*
 * The oracle. It records what commands and outages promise, and compares that with what the pools
 * do. It knows the truth about the hosts, and nothing of the machine's memory.
 */
#include "sim.h"

#define NOTICE_MS SECONDS(10)  /* no leader knows of a change at once */
#define STUCK_MS  SECONDS(240) /* for which a dead rank may stay in a pool */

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
	w->promises[rank] = (struct promise){0};
}

void
promise_hold(struct world *w, unsigned rank, uint64_t ms, bool until_back)
{
	if (w->db.members[rank].state != SYS_MEMBER_ADMIN_EXCLUDED)
		w->promises[rank] = (struct promise){.until_ms     = w->now_ms + ms,
						     .protected_ms = w->now_ms,
						     .until_back   = until_back};
}

/* A host's own reservation goes first. */
void
promise_outage(struct world *w)
{
	for (EACH(rank, db_ranks_in(w, SYS_MEMBERS_ALL & ~SYS_MEMBERS_EXCLUDED))) {
		const Admin__Reservation *own = w->db.reservations[rank];

		if (own == NULL || own->phase == PHASE(ENDING))
			w->promises[rank] = (struct promise){
			    .until_ms = NEVER, .until_back = true, .after_outage = true};
	}
}

static void
follow_promise(struct world *w, unsigned rank)
{
	struct promise *p     = &w->promises[rank];
	bool            is_up = (w->up & BIT(rank)) != 0;

	if (p->until_ms == NEVER && w->up != 0)
		p->until_ms = w->now_ms + POWER_ON_MS;
	if (w->now_ms < p->until_ms || db_protects(w, rank))
		p->protected_ms = w->now_ms;
	p->returned |= is_up && w->now_ms - p->protected_ms <= TICK_MS;
	p->was_down |= (w->joined & BIT(rank)) == 0;
	if (is_up && ((p->until_back && p->was_down) || w->now_ms - p->protected_ms > TICK_MS))
		p->until_ms = 0;
}

void
check_move(struct world *w, unsigned slot, const Admin__Reservation *msg)
{
	w->states |= BIT(msg->state);
	/* A command that was refused promises nothing. */
	if (slot < HOSTS && msg->phase == PHASE(ENDING) && !w->promises[slot].after_outage)
		w->promises[slot].until_ms = 0;
	if (slot < HOSTS && msg->degrade && msg->state == AVAIL_STATE(NEW))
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
	unsigned named = p->unrebuilt & ~p->returning;

	for (EACH(rank, p->unrebuilt))
		if (w->db.reservations[rank] != NULL &&
		    w->db.reservations[rank]->state == AVAIL_STATE(REINTEGRATING))
			named |= BIT(rank);
	return named != 0 ? named : p->unrebuilt & -p->unrebuilt;
}

void
check_request(struct world *w, const struct request *r)
{
	const struct pool        *p   = &w->pools[r->pool];
	const Admin__Reservation *msg = w->db.reservations[r->slot];
	unsigned                  out = r->ranks;

	if (r->kind == AVAIL_POOL_SET_POLICY && !p->had_reserved_rank)
		violate(w, OTHER_POOL_CHANGED);
	for (EACH(rank, r->kind == AVAIL_RANKS_START ? r->ranks : 0))
		w->promises[rank].start_was_due = true;
	/* The step of a rolling restart is a hold that the leader has made. */
	if (r->kind == AVAIL_RANKS_STOP && msg->kind == KIND(RESTART) && !msg->degrade &&
	    w->promises[r->slot].until_ms == 0 && msg->left_ms > SECONDS(3600))
		promise_hold(w, r->slot, SECONDS(3600), true);
	for (EACH(rank, known_unrebuilt(w, p)))
		out |= p->excluded_ms[rank] + NOTICE_MS < w->now_ms ? BIT(rank) : 0;
	if (r->kind == AVAIL_POOL_EXCLUDE && COUNT(out) > p->rd_fac)
		violate(w, DEGRADED_TOO_FAR);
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
		violate(w, LIVE_HOST_GIVEN_UP);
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
}

/* Whether nothing excuses the pool from excluding its dead ranks. */
static bool
must_exclude(struct world *w, const struct pool *pool)
{
	unsigned dead = pool->enabled & ~w->up;

	if (dead == 0 || pool->leader == 0 || w->leader.host == 0 ||
	    (pool->own_self_heal & AVAIL_HEAL_EXCLUDE) == 0 ||
	    COUNT(dead | pool->unrebuilt) > w->max_failed || (pool->ranks & db_reserved(w)) != 0 ||
	    w->db.reservations[SLOT_POWER_ON] != NULL)
		return false;
	/* A pool that cannot be asked may have a protected rank, so all pools wait for it. */
	for (EACH_POOL(p))
		if (p->leader == 0 && db_reserved(w) != 0 &&
		    w->db.exclusion == SYS_POOL_EXCLUSION_PAUSED)
			return false;
	return true;
}

void
check_tick(struct world *w)
{
	unsigned reserved = db_reserved(w);

	for (unsigned rank = 0; rank < HOSTS; rank++)
		if (w->promises[rank].until_ms != 0)
			follow_promise(w, rank);
	for (EACH_POOL(p)) {
		p->had_reserved_rank = (p->ranks & reserved) != 0 ||
				       (p->had_reserved_rank && w->db.saved[p - w->pools] != NULL);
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
