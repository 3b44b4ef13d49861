/* Whether a format may empty one engine and give it its rank back. No I/O. */
#pragma once

#include "common/fault.h"
#include "common/ranks.h"
#include "health/health.h"

enum health_emptying_stage {
	HEALTH_EMPTYING_BEFORE_STOP, /* the engine may run, and be one of a pool's service replicas */
	/* It has just been stopped. A pool should evict it first, but not every pool can. */
	HEALTH_EMPTYING_LEAVING,
	HEALTH_EMPTYING_STOPPED,
};

/*
 * `ranks` are those that the engine may have had. Returns 0, -EPERM with a fault, or an error as for
 * health_evaluate(). The fault's first action is ADVICE_WAIT if the refusal may pass by itself.
 */
int health_may_empty(const Health__SystemFacts *facts, const struct rank_set *ranks,
		     enum health_emptying_stage stage, struct fault *f);
