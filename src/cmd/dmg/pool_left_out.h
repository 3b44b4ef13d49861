/* What a maintenance, or another absence of ranks, means for a new pool. */
#pragma once

#include <daos_control/pool.h>

#include "dmg.h"

/* Names the hosts that the pool lacks, and a default rd_fac that is lower for it. */
void dmg_note_left_out(struct cli_call *call, const struct daosctl_pool_create_req *req,
		       const struct daosctl_pool_created *pool, bool has_rd_fac);
/* Names the hosts in maintenance if the creation may have failed for the lack of them. */
void dmg_explain_left_out(struct cli_call *call, const struct daosctl_pool_create_req *req,
			  const struct daosctl_error *error, bool has_rd_fac, struct cli_error *e);
/*
 * Whether the creation was refused for the lack of ranks that are down or in maintenance, and all
 * ranks together would do. `rd_fac` is 0 if none was given.
 */
bool dmg_creation_awaits_ranks(struct cli_call *call, const struct daosctl_pool_create_req *req,
			       const struct daosctl_error *error, uint64_t rd_fac);
