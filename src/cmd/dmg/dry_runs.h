/* dmg system drain and erase with --dry-run. */
#pragma once

#include "dmg.h"

int dmg_preview_drain(struct cli_call *call, struct daosctl_rank_filter filter,
		      struct cli_error *e);
int dmg_preview_erase(struct cli_call *call, struct cli_error *e);
