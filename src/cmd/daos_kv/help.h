/* The pages of daos_kv's help. */
#pragma once

#include "cli/cli.h"

/* For `struct cli_app`. */
extern const struct cli_page *const kv_help[];
