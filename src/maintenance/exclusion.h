/* What the exclusion of ranks would do to the pools. No I/O. */
#pragma once

#include "common/str.h"
#include "health/health.h"

/*
 * For an exclusion from the system. Appends an escaped line for each kind of harm, with all pools that
 * would suffer it, and one for the pools that cannot be judged. Errors as for health_evaluate().
 */
int health_exclusion_harms(const Health__SystemFacts *facts, const struct rank_set *ranks,
			   struct strbuf *out);
/*
 * The same for an exclusion from one pool, which is named by its label or UUID. This and the next also
 * name the pools that tolerate the loss, because some of their containers may not.
 */
int health_pool_exclusion_harms(const Health__SystemFacts *facts, const char *pool,
				const struct rank_set *ranks, struct strbuf *out);
/* The same for ranks that go or stay down outside a maintenance, so that each pool decides. */
int health_failure_harms(const Health__SystemFacts *facts, const struct rank_set *ranks,
			 struct strbuf *out);
