/*
 * The notices before a request that can close containers or erase their data: which pools it would
 * harm, and what to do instead. They change neither the command's output nor its result.
 */
#pragma once

#include "dmg.h"

/* Says nothing for a stop of the whole system. */
void dmg_warn_of_stop(struct cli_call *call, struct daosctl_rank_filter filter, bool is_dry_run);
void dmg_warn_of_forced_exit(struct cli_call *call, const char *hosts);
void dmg_warn_of_pool_exclusion(struct cli_call *call, const char *pool, const char *ranks);
void dmg_warn_of_drain(struct cli_call *call, struct daosctl_rank_filter filter);
/*
 * A NULL pool stands for all. On a terminal it asks before a reintegration that is known to lose data,
 * and fails if the answer is no.
 */
int dmg_warn_of_reintegration(struct cli_call *call, const char *pool,
			      struct daosctl_rank_filter filter, bool is_dry_run,
			      struct cli_error *e);
