/* dmg system drain and erase with --dry-run. */
#pragma once

#include "dmg.h"

int dmg_preview_drain(struct cli_call *call, struct daosctl_rank_filter filter, bool waits,
		      struct cli_error *e);

/* The erase, without its JSON. */
typedef int (*dmg_erase_fn)(struct cli_call *call, bool is_dry_run, struct cli_error *e);
int dmg_preview_erase(struct cli_call *call, dmg_erase_fn erase, struct cli_error *e);
