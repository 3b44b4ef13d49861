/* Groups hosts into steps that the system can spare at once. No I/O. */
#pragma once

#include "maintenance/planned.h"

/* The reservations of a step change together, and must fit in one log entry. */
#define HEALTH_STEP_HOSTS_MAX 128

struct health_step_rules {
	enum health_purpose purpose; /* a hold, a degraded stop or a drain */
	/* For a hold: a pool that cannot spare a single host does not limit the steps. */
	bool   allow_unavailable;
	size_t max_hosts; /* 1 to HEALTH_STEP_HOSTS_MAX */
	size_t max_steps; /* 0: plan all */
	bool   judges_single_hosts;
};

struct health_planned_step {
	VEC(size_t) hosts;            /* indexes in facts->hosts */
	struct rank_set ranks;        /* those of theirs that were asked for */
	char           *fault_domain; /* the smallest that has all the hosts */
	/* With judges_single_hosts: the first reason against it, which is in `report`; or NULL. */
	const struct health_problem *refusal;
	struct health_report         report;
};

struct health_steps {
	VEC(struct health_planned_step) list;
};

/*
 * Plans the hosts of `ranks`, without ranks that an administrator has excluded. Each step is judged on
 * the system as it is now, since each begins when the earlier ones have returned.
 *
 * health_may_stop() has passed a first step of several hosts; the others are a forecast. A host that can go with no other has a
 * step of its own, also if the system cannot spare it.
 *
 * Release *ret in any case. -EINVAL for the rules, or errors as for health_evaluate().
 */
int  health_plan_steps(const Health__SystemFacts *facts, const struct rank_set *ranks,
		       struct health_step_rules rules, struct health_steps *ret);
void health_steps_fini(struct health_steps *steps);

/* The length of the longest fault domain that contains both: 6 for /rack0/a and /rack0/b. */
size_t health_common_domain(const char *a, size_t a_len, const char *b);
