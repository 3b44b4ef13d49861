/*
 * The object class that libdaos gives to a file by default, and whether a pool has the fault domains
 * for it. The servers cannot see the classes that containers choose for themselves. No I/O.
 */
#pragma once

#include "common/ranks.h"
#include "common/str.h"
#include "health/facts.pb-c.h"

struct health_class {
	const char *name;  /* "EC_2P1" */
	size_t      width; /* its copies or shards, each of which needs a fault domain */
};

/* `n_domains` counts those of all ranks that the pool has ever had, as libdaos does. */
struct health_class health_default_class(uint32_t rd_fac, size_t n_domains);

struct health_class_shortage {
	struct health_class class;
	size_t n_domains; /* as above */
	size_t remaining; /* those in which the pool keeps data */
};

/*
 * Returns 1 and sets *ret if too few domains remain for the pool's default class, and 0 if they suffice
 * or that is not known. Errors as for health_evaluate().
 */
int health_judge_default_class(const Health__SystemFacts *facts, const Health__Pool *pool,
			       struct health_class_shortage *ret);
/* Whether every pool is known to have redundancy by default, and the domains for it. */
bool health_pools_have_redundancy(const Health__SystemFacts *facts);

/*
 * Adds a sentence that names the pools for which a drain or a removal leaves too few domains. Each of
 * the `steps` is drained alone. `pool` is a label or a UUID, or NULL for all. Errors as above.
 */
int health_note_drained_classes(const Health__SystemFacts *facts, const char *pool,
				const struct rank_set *steps, size_t n_steps, struct strbuf *out);
/* The same for the pools that have too few already, and would exclude the ranks without a drain. */
int health_note_degraded_classes(const Health__SystemFacts *facts, const struct rank_set *ranks,
				 struct strbuf *out);
