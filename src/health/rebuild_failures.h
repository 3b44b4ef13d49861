/*
 * Tells from a pool's successive answers whether its rebuild keeps failing. The engine retries
 * without end, and shows the error only while a retry, or the cleanup before it, is queued.
 * Between two attempts to take a drive back, the pool is even idle and gets a new map.
 */
#pragma once

#include <stdbool.h>

#include "mgmt/pool.pb-c.h"

/* Zero-initialize it. */
struct health_rebuild_failures {
	/* A rebuild that succeeds changes one of these, and so does a further loss. */
	uint32_t total_targets, disabled_targets;
	bool     is_degraded;
	uint32_t version; /* of the map; a new one accounts for a restart */

	int32_t  error;
	unsigned appearances; /* of that error, after an answer without it */
	bool     is_shown;    /* by the previous answer */
	bool     is_current;  /* the pool has been busy since it was last shown */
};

void health_rebuild_failures_add(struct health_rebuild_failures *f, const Mgmt__PoolQueryResp *map);
/* The error with which several attempts have failed, while the engine tries again. Else 0. */
int32_t health_rebuild_failures_repeated(const struct health_rebuild_failures *f);
