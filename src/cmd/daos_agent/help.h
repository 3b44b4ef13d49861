/* The pages of daos_agent's help. */
#pragma once

#include "cli/cli.h"

/* For `struct cli_app`. */
extern const struct cli_page *const da_help[];
