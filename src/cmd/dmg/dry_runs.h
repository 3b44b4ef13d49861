/* dmg system drain, system erase and pool destroy with --dry-run. */
#pragma once

#include <daos_control/pool.h>

#include "dmg.h"

int dmg_preview_drain(struct cli_call *call, struct daosctl_rank_filter filter,
		      struct cli_error *e);
int dmg_preview_erase(struct cli_call *call, struct cli_error *e);
int dmg_preview_destruction(struct cli_call *call, const struct daosctl_pool_destroy_req *req,
			    struct cli_error *e);
