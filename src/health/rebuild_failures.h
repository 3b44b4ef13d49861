/*
 * Tells from a pool's successive answers whether its rebuild keeps failing. The engine retries
 * without end, and shows the error only while a retry, or the cleanup before it, is queued.
 */
#pragma once

#include <stdbool.h>

#include "mgmt/pool.pb-c.h"

/* Zero-initialize it. */
struct health_rebuild_failures {
	uint32_t map_version;
	unsigned appearances; /* of an error, after an answer without one */
	int32_t  error;       /* the latest */
	bool     is_shown;    /* by the previous answer */
};

void health_rebuild_failures_add(struct health_rebuild_failures *f, const Mgmt__PoolQueryResp *map);
/* The latest error if more than one attempt has failed with the present map. Else 0. */
int32_t health_rebuild_failures_repeated(const struct health_rebuild_failures *f);
