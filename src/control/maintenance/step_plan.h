/* For dmg system maintenance plan: the leader groups hosts into steps. */
#pragma once

#include <daos_control/maintenance.h>

struct ctl_step_refusal {
	const char *id, *pool, *summary; /* as in a problem of health */
};

struct ctl_step {
	const char  *fault_domain; /* the smallest that has all the hosts */
	const char  *ranks;
	char *const *hosts; /* ip:port */
	size_t       n_hosts;

	struct ctl_step_refusal refusal; /* the first reason against it; id is NULL for none */
};

struct ctl_step_plan {
	const struct ctl_step *steps;
	size_t                 n_steps;
	void                  *memory;
};

/*
 * hosts is a host list, or NULL for all. flags may have DAOSCTL_DRAIN, DAOSCTL_DEGRADE and
 * DAOSCTL_ALLOW_UNAVAILABLE. Nothing is changed. Release *ret in any case.
 */
int  ctl_maintenance_plan(struct daosctl *c, const char *hosts, unsigned flags, uint32_t max_hosts,
			  struct ctl_step_plan *ret, struct daosctl_error *e);
void ctl_step_plan_fini(struct ctl_step_plan *plan);
