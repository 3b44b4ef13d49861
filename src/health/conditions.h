/*
 * The one word for each pool and rank. The pool list, the status, the metrics and the console all
 * take it from here. A mute does not change it.
 */
#pragma once

#include "health/health.h"

/* The gravest first. The names are a public interface; checks.in.md lists them. */
enum health_pool_condition {
	HEALTH_CONDITION_UNAVAILABLE,
	HEALTH_CONDITION_HELD,
	HEALTH_CONDITION_DEGRADED,
	HEALTH_CONDITION_UNCHECKED,
	HEALTH_CONDITION_TARGETS_EXCLUDED,
	HEALTH_CONDITION_DESTROYING,
	HEALTH_CONDITION_CREATING,
	HEALTH_CONDITION_READY,
	_HEALTH_CONDITION_MAX
};

/* Besides these, the condition of a rank can be any of its recorded states. */
#define HEALTH_RANK_IN_MAINTENANCE "maintenance"
#define HEALTH_RANK_NOT_ANSWERING  "unresponsive"

/* Both arrays are indexed like those of the facts. */
struct health_conditions {
	enum health_pool_condition *pools;
	const char                **ranks; /* static, or part of the facts */
};

/* `report` must be that of health_evaluate() for these facts. Errors as there. */
int  health_find_conditions(const Health__SystemFacts *facts, const struct health_report *report,
			    struct health_conditions *ret);
void health_conditions_fini(struct health_conditions *conditions);

/* "Held" */
const char *health_condition_name(enum health_pool_condition condition);
/* Whether it follows from the pool's ranks, so that a query of the pool alone does not show it. */
bool health_condition_is_impaired(enum health_pool_condition condition);
