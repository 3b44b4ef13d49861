/* The `cause` of an error in JSON. */
#pragma once

#include <daos_control/pool.h>
#include <daos_control/system.h>

#include "cli/cli.h"

/* Call it once, before the command runs: a status such as DER_BUSY means what it was asked about. */
void dmg_causes_start(const struct cli_command *command);
/* Each gives a static text, or NULL. Several errors have a cause only if it is the same for all. */
const char *dmg_cause(const char *text);
/* `r` is the result of the call that has set the error. */
const char *dmg_cause_of_error(int r, const struct daosctl_error *error);
const char *dmg_cause_of_ranks(const struct daosctl_rank_results *results);
const char *dmg_cause_of_pools(const struct daosctl_pool_results *results);
const char *dmg_cause_of_hosts(const struct daosctl_host_errors *errors);
