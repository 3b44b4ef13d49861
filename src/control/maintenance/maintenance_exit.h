/* What dmg needs to word the result of an exit from maintenance. */
#pragma once

#include <daos_control/maintenance.h>

/* daosctl_maintenance_exit(). *ret_excluded: an administrator has excluded ranks of these hosts. */
int ctl_maintenance_exit(struct daosctl *c, const struct daosctl_maintenance_req *req,
			 bool *ret_excluded, struct daosctl_error *e);
