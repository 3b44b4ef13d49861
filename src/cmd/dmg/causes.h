/* The `cause` of an error in JSON. */
#pragma once

#include <daos_control/pool.h>

#include "cli/cli.h"

/* Call it once, before the command runs: a status such as DER_BUSY means what it was asked about. */
void dmg_causes_start(const struct cli_command *command);
/* Each gives a static text, or NULL. Several errors have a cause only if it is the same for all. */
const char *dmg_cause(const char *text);
const char *dmg_cause_of_pools(const struct daosctl_pool_results *results);
const char *dmg_cause_of_hosts(const struct daosctl_host_errors *errors);
