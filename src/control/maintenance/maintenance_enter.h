/* The dry run of dmg system maintenance enter. */
#pragma once

#include <daos_control/maintenance.h>

/*
 * Answers like daosctl_maintenance_enter_with(), by the leader's rules, and changes nothing. What the
 * leader checks only during the work, such as recent writes, is not known.
 */
int ctl_maintenance_check(struct daosctl *c, const struct daosctl_maintenance_req *req,
			  unsigned flags, struct daosctl_health_report *ret_reasons,
			  struct daosctl_error *e);
