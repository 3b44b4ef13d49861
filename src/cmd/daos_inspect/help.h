/* The pages of daos_inspect's help. */
#pragma once

#include "cli/cli.h"

/* For `struct cli_app`. */
extern const struct cli_page *const insp_help[];
