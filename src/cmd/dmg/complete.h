/* The values that shell completion offers; each is a cli_complete_fn. */
#pragma once

#include "cli/cli.h"

/* Asks the system. Ends the process without output if that takes too long. */
void dmg_complete_pool(struct cli_completion *c);
/* KEY[,...] and KEY:VALUE[,...] */
void dmg_complete_pool_keys(struct cli_completion *c);
void dmg_complete_pool_settings(struct cli_completion *c);
void dmg_complete_system_keys(struct cli_completion *c);
void dmg_complete_system_settings(struct cli_completion *c);
/* One id of a health check, and a list of them. */
void dmg_complete_check(struct cli_completion *c);
void dmg_complete_checks(struct cli_completion *c);
