/* For dmg: dry runs of changes to a pool's ranks. The leader checks them as it checks the changes. */
#pragma once

#include <daos_control/pool.h>
#include <daos_control/system.h>

#define CTL_NO_DRY_RUN "nothing was changed: the server does not support a dry run: "

/* Both give the results that the change would have, or -EOPNOTSUPP. */
/* Of daosctl_pool_ranks(), for an exclusion or a reintegration. */
int ctl_pool_ranks_plan(struct daosctl *c, enum daosctl_pool_ranks_op op,
			const struct daosctl_pool_ranks_req *req, struct daosctl_pool_results *ret,
			struct daosctl_error *e);
/* Of daosctl_system_drain(), for a reintegration. */
int ctl_system_reintegrate_plan(struct daosctl *c, struct daosctl_rank_filter filter,
				struct daosctl_pool_results *ret, struct daosctl_error *e);
