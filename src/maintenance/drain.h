/* What a drain of ranks that keep running would do to the pools. No I/O. */
#pragma once

#include "common/ranks.h"
#include "health/health.h"

/*
 * The report has a reason for each pool that cannot do without the ranks, or cannot be judged. Errors
 * as for health_evaluate().
 */
int health_judge_drain(const Health__SystemFacts *facts, const struct rank_set *ranks,
		       struct health_report *ret);
/* The same for facts that may lack the space of a pool, which is then not checked. */
int health_drain_harms(const Health__SystemFacts *facts, const struct rank_set *ranks,
		       struct health_report *ret);
/*
 * Why the pool's engine is known to refuse the request, or NULL. Upstream's engine also accepts a drain
 * that does harm.
 */
const char *health_drain_refusal(const Health__Pool *pool, const struct rank_set *ranks);
