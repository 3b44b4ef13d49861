/* The pages of daos_server's help. */
#pragma once

#include "cli/cli.h"

/* For `struct cli_app`. */
extern const struct cli_page *const ds_help[];
