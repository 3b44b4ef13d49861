/* Groups the hosts of a removal into steps in which each pool's service keeps its majority. No I/O. */
#pragma once

#include "common/ranks.h"
#include "common/vec.h"
#include "health/health.h"

struct health_removal {
	/* The ranks that stop together. Without any step, all hosts go at once. */
	VEC(struct rank_set) steps;
	/* A service still adds replicas, and would lose its majority if it chose the first step. */
	bool is_early;
};

/*
 * Like health_may_stop() for a removal, but the hosts may stop in steps. They are drained together,
 * so no step moves data. The steps are valid if the report is OK; those after the first are a
 * forecast. Release *ret_steps in any case.
 */
int health_may_remove(const Health__SystemFacts *facts, const bool *hosts,
		      struct health_removal *ret_steps, struct health_report *ret);
/* The same once the hosts are reserved. The first step must be possible with the present replicas. */
int health_may_remove_now(const Health__SystemFacts *facts, const bool *hosts,
			  struct health_removal *ret_steps, struct health_report *ret);

void health_removal_fini(struct health_removal *removal);
