/* What a fan-out is waiting for. State loop. */
#pragma once

#include "rpc/rpc.h"

/* Calls fn for each target whose server has not said anything for min_ms since it was dialed. */
void rpc_fanout_each_silent(const struct rpc_fanout *fo, uint64_t                           min_ms,
			    void (*fn)(const struct rpc_fanout_target *t, void *arg), void *arg);
