/* What the exclusion of ranks from the system would do to the pools. No I/O. */
#pragma once

#include "common/str.h"
#include "health/health.h"

/*
 * Appends an escaped line for each kind of harm, with all pools that would suffer it, and one for
 * the pools that cannot be judged. Errors as for health_evaluate().
 */
int health_exclusion_harms(const Health__SystemFacts *facts, const struct rank_set *ranks,
			   struct strbuf *out);
