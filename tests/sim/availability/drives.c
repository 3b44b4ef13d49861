/*
 * Drives. Each rank has two targets. The first is on the engine's own drive, and is in a pool while
 * the rank is `enabled`. The second is on a data drive, which can fail and be replaced.
 */
#include "sim.h"

/* A pool that does not answer, or is about to exclude a rank, is beyond the leader's rule. */
static bool
pools_are_calm(struct world *w)
{
	for (EACH_POOL(p))
		if (p->leader == 0 || w->now_ms < p->locked_ms || p->taken.dead != 0 ||
		    (p->queued.dead != 0 && (p->self_heal & AVAIL_HEAL_EXCLUDE) != 0))
			return false;
	return w->leader.host != 0 && (ALL & ~w->up & ~db_reserved(w)) == 0;
}

/* The drive of a rank that is down fails unnoticed; that matters only if no pool uses it. */
void
drive_fail(struct world *w, unsigned rank)
{
	if ((w->faulty & BIT(rank)) != 0 || !pools_are_calm(w))
		return;
	for (EACH_POOL(p))
		if ((p->enabled & ~w->up & BIT(rank)) != 0 || (p->returning & BIT(rank)) != 0)
			return;
	note(w, "the data drive of rank %u fails", rank);
	w->faulty |= BIT(rank);
	for (EACH_POOL(p))
		pool_exclude_target(w, p, rank);
}

/* Its target stays out until a command reintegrates it, as after a restart of the engine. */
void
drive_replace(struct world *w, unsigned rank)
{
	if ((w->faulty & BIT(rank)) != 0)
		note(w, "the data drive of rank %u is replaced", rank);
	w->faulty &= ~BIT(rank);
}

unsigned
pool_partial_ranks(const struct pool *p)
{
	return p->enabled & p->second_out;
}
