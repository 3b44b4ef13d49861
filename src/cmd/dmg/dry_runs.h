/* dmg system drain, system erase and pool destroy with --dry-run. */
#pragma once

#include <daos_control/pool.h>

#include "dmg.h"

int dmg_preview_drain(struct cli_call *call, struct daosctl_rank_filter filter, bool waits,
		      struct cli_error *e);
int dmg_preview_destruction(struct cli_call *call, const struct daosctl_pool_destroy_req *req,
			    struct cli_error *e);

/* The erase, without its JSON. */
typedef int (*dmg_erase_fn)(struct cli_call *call, bool is_dry_run, struct cli_error *e);
int dmg_preview_erase(struct cli_call *call, dmg_erase_fn erase, struct cli_error *e);
