/* The faults of the engines, the server's gate for reintegrations, and the checks of both. */
#include "common/engine_verdicts.h"
#include "common/str.h"
#include "sim.h"

#define STEADY_MS SECONDS(10) /* the leader has seen what has lasted that long */

const char POOL_WITHHOLDS[] = "the rank leads the pool";

/* Of seven seeds, three have uncorrected engines, two corrected ones, and two any mixture. */
void
engines_choose_faults(struct world *w, uint64_t seed)
{
	struct engine_verdicts column = engine_verdicts_of_release(engine_releases[0].version);
	uint32_t corrected = engine_defects_faults(engine_verdicts_left(&column, column.install));
	struct world dice  = {.random = ~seed};

	for (EACH(rank, ALL))
		w->hosts[rank].faults = seed % 7 < 3   ? ENGINE_FAULTS_ALL
					: seed % 7 < 5 ? corrected
						       : draw(&dice, ENGINE_FAULTS_ALL + 1);
	w->commits_late = draw(&dice, 2) == 0;
	w->writers      = draw(&dice, 6) == 0 ? draw(&dice, BIT(POOLS)) : 0;
}

uint32_t
engine_absent_faults(const struct world *w, unsigned rank)
{
	return ENGINE_FAULTS_ALL &
	       ~(w->old_rule == OLD_ENGINES_ARE_TRUSTED ? 0 : w->hosts[rank].faults);
}

bool
engine_has_uncommitted(const struct world *w, unsigned rank)
{
	for (unsigned i = 0; i < POOLS; i++)
		if ((w->writers & BIT(i)) != 0 && (w->pools[i].enabled & BIT(rank)) != 0)
			return w->commits_late;
	return false;
}

static bool
any_has(const struct world *w, unsigned ranks, uint32_t faults)
{
	for (EACH(rank, ranks))
		if ((w->hosts[rank].faults & faults) != 0)
			return true;
	return false;
}

const char *
server_reintegrate(struct world *w, struct pool *p, unsigned rank, bool first_target_only)
{
	unsigned out = ~p->enabled | (first_target_only ? 0 : p->second_out & ~w->faulty);
	struct health_gate_input in      = {.work        = HEALTH_WORK_RETURN,
					    .rank_faults = ~engine_absent_faults(w, rank),
					    .leads_pool  = (p->leader & out & BIT(rank)) != 0};
	uint32_t                 version = p->version;
	const char              *error;

	if (health_gate_decide(in).verdict != HEALTH_GATE_GO) {
		if (!any_has(w, p->leader, ENGINE_FAULT_SKIPPED_OBJECTS))
			violate(w, NEEDLESS_PRECAUTION);
		p->withheld |= BIT(rank);
		return POOL_WITHHOLDS;
	}
	p->withheld &= ~BIT(rank);
	error = pool_reintegrate(w, p, BIT(rank), first_target_only);
	if (p->version != version &&
	    any_has(w, p->leader & BIT(rank), ENGINE_FAULT_SKIPPED_OBJECTS))
		violate(w, SKIPPED_OBJECTS);
	return error;
}

static unsigned
steady_ranks(const struct world *w)
{
	unsigned ranks = 0;

	for (EACH(rank, w->up & db_ranks_in(w, SYS_MEMBERS_AVAILABLE)))
		ranks |= w->hosts[rank].changed_ms + STEADY_MS < w->now_ms ? BIT(rank) : 0;
	return ranks;
}

void
check_writes(struct world *w, unsigned rank, const Admin__Reservation *msg)
{
	const Admin__Reservation *old    = w->db.reservations[rank];
	unsigned                  steady = steady_ranks(w);
	bool                      moves =
	    msg->state == AVAIL_STATE(EXCLUDING) || msg->state == AVAIL_STATE(DRAINING_POOLS);
	bool restarts = msg->state == AVAIL_STATE(STOPPING) && reservation_is_hold(msg);

	if (old == NULL || msg->force)
		return;
	if (steady == ALL && str_empty(old->error) && strstr(msg->error, "stripes") != NULL &&
	    !any_has(w, ALL, ENGINE_FAULT_WRONG_PARITY | ENGINE_FAULT_WRONG_BLOCKS))
		violate(w, NEEDLESS_PRECAUTION);
	for (EACH_POOL(p)) {
		if (old->state == msg->state || (p->enabled & steady & BIT(rank)) == 0 ||
		    MAX(p->idle_ms, p->changed_ms) + STEADY_MS >= w->now_ms)
			continue;
		if (restarts && w->commits_late && any_has(w, BIT(rank), ENGINE_FAULT_STALE_READS))
			violate(w, STALE_READS);
		if (restarts && any_has(w, BIT(rank), ENGINE_FAULT_WRONG_PARITY))
			violate(w, WRONG_PARITY);
		if (moves && any_has(w, p->enabled & steady, ENGINE_FAULT_WRONG_BLOCKS))
			violate(w, WRONG_BLOCKS);
	}
}
