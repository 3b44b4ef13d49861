/* Which values of a pool are unavailable or lost. */
#pragma once

#include "engine/ranks.h"
#include "mgmt/pool.pb-c.h"
#include "poolsvc/state.h"

/*
 * Adds a PoolValues extension to resp. answers are those to SHARD_QUERY, and a rank without one is
 * unavailable; with NULL, the pool map alone decides. Returns 1 if values are unavailable or lost,
 * else 0, or -ENOMEM.
 */
int eng_values_attach(const struct ps_state *s, const struct eng_answer *answers, size_t n,
		      Mgmt__PoolQueryResp *resp);
