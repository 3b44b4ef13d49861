/* Requests that the leader carries out pool by pool, and for which one time limit can be too short. */
#pragma once

#include "control/control_private.h"

/* Whether the leader's time for the request ran out before this pool had its turn. */
bool ctl_had_no_turn(const char *message);

/*
 * ctl_ms_sync() for an idempotent request that fails as a whole if pools had no turn. Unless the
 * context has a time limit, it repeats the request with twice the time while each copy gets further.
 * `hosts` is NULL, or as for ctl_ms_sync_named().
 */
int ctl_ms_sync_all_pools(struct daosctl *c, struct ctl_sync_opts opts, char **hosts,
			  struct daosctl_error *e);
