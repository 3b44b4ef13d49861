/* --wait[=TIMEOUT] of the commands that start a rebuild. */
#pragma once

#include "control/pool/rebuild_wait.h"
#include "dmg.h"

/* For a struct of arguments with a member `rebuild`. */
#define REBUILD_WAIT_OPTION(type_)                                                                 \
	WAIT_OPTION(type_, rebuild,                                                                \
		    "Return when the rebuild has ended; fail after TIMEOUT, as in 30m or 2h")

/* Call it before the change of one pool. It gives `version_before`, and asks only for a wait. */
uint32_t dmg_version_before(struct cli_call *call, const struct dmg_wait *wait, const char *pool);
/* Does nothing unless the wait is wanted. The timeout and the progress of `req` are set here. */
int dmg_await_rebuild(struct cli_call *call, const struct dmg_wait *wait,
		      struct ctl_rebuild_wait req, struct cli_error *e);
/*
 * Prints the results and gives the command's error. `waited` is the result of the wait: its error
 * comes first, and then the table is printed only if it has a failure to show.
 */
int dmg_conclude_pool_ranks(const struct cli_call *call, const struct daosctl_pool_results *results,
			    int waited, struct cli_error *e);
