/* What a reintegration would erase. No I/O. */
#pragma once

#include "common/str.h"
#include "health/health.h"

#define HEALTH_FOLLOW_REOPEN "follow \"Reopen closed containers\" in docs/repair.md"

/*
 * Appends a line to `why` for each pool that has excluded some of `ranks` beyond its rd_fac, and would
 * erase their data when it takes them back. `pool` is a label or a UUID, or NULL for all pools.
 * Errors as for health_evaluate().
 */
int health_reintegration_losses(const Health__SystemFacts *facts, const char *pool,
				const struct rank_set *ranks, struct strbuf *why);
