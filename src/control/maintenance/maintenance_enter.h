/* The dry runs of dmg system maintenance enter and dmg system remove. */
#pragma once

#include <daos_control/maintenance.h>

/*
 * daosctl_maintenance_enter_with() up to the leader's decision, which is not stored. What the leader
 * checks only during the work, such as recent writes, is not known.
 */
int ctl_maintenance_check(struct daosctl *c, const struct daosctl_maintenance_req *req,
			  unsigned flags, struct daosctl_health_report *ret_reasons,
			  struct daosctl_error *e);
/* The same for daosctl_system_remove(). It reports the ranks, pools and replicas as steps. */
int ctl_removal_check(struct daosctl *c, const struct daosctl_maintenance_req *req,
		      struct daosctl_health_report *ret_reasons, struct daosctl_error *e);
