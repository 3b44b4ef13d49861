/* Health as the condition for the next step of a reboot or an upgrade. */
#pragma once

#include <daos_control/system_health.h>

struct ctl_health_purpose {
	bool        for_maintenance; /* see maintenance/fitness.h */
	const char *without;         /* the hosts that may be away then; may be NULL */
};

/* As daosctl_system_health(). Also fails if `without` has a host that the system lacks. */
int ctl_system_health(struct daosctl *c, const struct daosctl_health_req *req,
		      struct ctl_health_purpose purpose, struct daosctl_health_report *ret,
		      struct daosctl_error *e);
