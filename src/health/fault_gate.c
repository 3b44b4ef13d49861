/* Ties each precaution to its fault. spec/engine-defects.md has the causes. */
#include "health/fault_gate.h"

static uint32_t
triggered_faults(const struct health_gate_input *in)
{
	uint32_t faults = 0;

	if (in->work == HEALTH_WORK_RESTART && in->has_uncommitted)
		faults |= in->rank_faults & ENGINE_FAULT_STALE_READS;
	if (in->work == HEALTH_WORK_RESTART && in->has_partial_updates)
		faults |= in->rank_faults & ENGINE_FAULT_WRONG_PARITY;
	if (in->work != HEALTH_WORK_RESTART && in->has_partial_updates)
		faults |= (in->rank_faults | in->pool_faults) & ENGINE_FAULT_WRONG_BLOCKS;
	if (in->work == HEALTH_WORK_RETURN && in->leads_pool)
		faults |= in->rank_faults & ENGINE_FAULT_SKIPPED_OBJECTS;
	return faults;
}

struct health_gate
health_gate_decide(struct health_gate_input in)
{
	struct health_gate gate = {.faults = triggered_faults(&in)};

	/* An engine without ENGINE_FAULT_FAULTY_TARGETS could not use such a target either. */
	gate.omits_blocked = in.work == HEALTH_WORK_RETURN && in.has_blocked_targets;
	if (gate.faults == 0)
		gate.verdict = HEALTH_GATE_GO;
	else if (in.is_forced)
		gate.verdict = HEALTH_GATE_WARN;
	else if (gate.faults == ENGINE_FAULT_SKIPPED_OBJECTS && in.can_elect_other)
		gate.verdict = HEALTH_GATE_MOVE_LEADER;
	else
		gate.verdict = HEALTH_GATE_REFUSE;
	return gate;
}

uint32_t
health_unseen_faults(bool degrades, bool drains)
{
	uint32_t faults = 0;

	if (degrades)
		faults |= ENGINE_FAULT_ZEROED_BYTES;
	if (degrades || drains)
		faults |= ENGINE_FAULT_FAILING_REBUILDS | ENGINE_FAULT_UNDONE_TRUNCATIONS |
			  ENGINE_FAULT_STALE_SHARDS;
	if (drains)
		faults |= ENGINE_FAULT_STUCK_DRAINS;
	return faults;
}

uint32_t
health_engine_faults(const Health__HostFacts *host, uint32_t rank)
{
	for (size_t i = 0; host != NULL && i < host->n_engines; i++)
		if (host->engines[i]->rank == rank)
			return ENGINE_FAULTS_ALL & ~host->engines[i]->absent_faults;
	return ENGINE_FAULTS_ALL;
}

bool
health_leads_refill(const Health__PoolStatus *status, uint32_t rank)
{
	return !status->single_copy && status->has_leader && status->leader == rank &&
	       status->reintegration != HEALTH__POOL_STATUS__REINTEGRATION__NO_DATA_SYNC;
}

enum health_gate_verdict
health_return_verdict(const Health__SystemFacts *facts, const Health__Pool *pool, uint32_t rank)
{
	struct health_gate_input in = {.work            = HEALTH_WORK_RETURN,
				       .rank_faults     = ENGINE_FAULTS_ALL,
				       .leads_pool      = health_leads_refill(pool->status, rank),
				       .can_elect_other = pool->n_service_ranks > 1};

	for (size_t i = 0; in.leads_pool && i < facts->n_ranks; i++)
		if (facts->ranks[i]->rank == rank && facts->ranks[i]->host < facts->n_hosts)
			in.rank_faults =
			    health_engine_faults(facts->hosts[facts->ranks[i]->host]->facts, rank);
	return health_gate_decide(in).verdict;
}
