/* The forms of dmg system stop that the public interface lacks. */
#pragma once

#include <daos_control/system.h>

/* Like daosctl_system_stop(), but no engine gets a signal. An older server gives -EOPNOTSUPP. */
int ctl_system_stop_plan(struct daosctl *c, const struct daosctl_system_stop_req *req,
			 struct daosctl_rank_results *ret, struct daosctl_error *e);

struct ctl_upgrade_stop {
	bool ignore_pools, dry_run;
};
/* Stops all ranks until the next daosctl_system_start(). An older server gives -EOPNOTSUPP. */
int ctl_stop_for_upgrade(struct daosctl *c, struct ctl_upgrade_stop req,
			 struct daosctl_rank_results *ret, struct daosctl_error *e);
