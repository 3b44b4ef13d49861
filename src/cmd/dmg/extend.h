/* dmg system extend. */
#pragma once

#include "dmg.h"

struct dmg_extend_args {
	struct dmg_system_args selection; /* its ranks and hosts */
	const char            *pools;
	bool                   dry_run;

	struct dmg_wait rebuild;
};

extern const struct cli_option dmg_extend_options[];

int dmg_system_extend(struct cli_call *call, void *args, struct cli_error *e);
