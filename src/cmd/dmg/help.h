/* The pages of dmg's help. */
#pragma once

#include "cli/cli.h"

/* For `struct cli_app`: all tables. */
extern const struct cli_page *const dmg_help[];

/* The commands below `system`, `pool` and `storage`. */
extern const struct cli_page dmg_system_help[], dmg_pool_help[], dmg_storage_help[];
