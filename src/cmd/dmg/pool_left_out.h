/* What a maintenance means for a new pool whose ranks the system chooses. */
#pragma once

#include <daos_control/pool.h>

#include "dmg.h"

/* Names the hosts that the pool lacks, and a default rd_fac that is lower for it. */
void dmg_note_left_out(struct cli_call *call, const struct daosctl_pool_create_req *req,
		       const struct daosctl_pool_created *pool, bool has_rd_fac);
/* Names the hosts in maintenance if the creation may have failed for the lack of them. */
void dmg_explain_left_out(struct cli_call *call, const struct daosctl_pool_create_req *req,
			  const struct daosctl_error *error, bool has_rd_fac, struct cli_error *e);
