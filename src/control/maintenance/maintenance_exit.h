/* What dmg needs to word the result of an exit from maintenance. */
#pragma once

#include <daos_control/maintenance.h>

struct ctl_exit_result {
	bool has_excluded;   /* an administrator has excluded ranks of these hosts */
	bool has_removed;    /* the removal of some of them had finished */
	bool has_redundancy; /* all pools have it by default, and the fault domains for it */
};

/* daosctl_maintenance_exit() */
int ctl_maintenance_exit(struct daosctl *c, const struct daosctl_maintenance_req *req,
			 struct ctl_exit_result *ret, struct daosctl_error *e);
