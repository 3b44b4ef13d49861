/* What a reintegration would erase. No I/O. */
#pragma once

#include "common/str.h"
#include "health/health.h"

#define HEALTH_FOLLOW_REOPEN "follow \"Reopen closed containers\" in docs/repair.md"

/*
 * Writes a warning to the empty `why` for each pool that would erase the last copies on `ranks` when
 * it takes them back, or skip objects. `pool` is a label or a UUID, or NULL for all pools.
 * Errors as for health_evaluate().
 */
int health_reintegration_losses(const Health__SystemFacts *facts, const char *pool,
				const struct rank_set *ranks, struct strbuf *why);
