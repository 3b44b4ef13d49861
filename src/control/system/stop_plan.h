/* The dry run of dmg system stop. */
#pragma once

#include <daos_control/system.h>

/* Like daosctl_system_stop(), but no engine gets a signal. An older server gives -EOPNOTSUPP. */
int ctl_system_stop_plan(struct daosctl *c, const struct daosctl_system_stop_req *req,
			 struct daosctl_rank_results *ret, struct daosctl_error *e);
