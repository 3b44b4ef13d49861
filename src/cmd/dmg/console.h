/* dmg console. */
#pragma once

#include "dmg.h"

struct dmg_console_args {
	uint32_t port;
};

extern const struct cli_option dmg_console_options[];

int dmg_console(struct cli_call *call, void *args, struct cli_error *e);
