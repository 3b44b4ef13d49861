/*
 * Which ranks a pool uses. A pool uses a rank while any of its targets is not out. The engine lists
 * a rank as disabled as soon as one target is out, so its lists of ranks do not answer that question.
 * No other file interprets them; tests/lint/pool_usage checks that.
 *
 * Each function replaces *ret, and returns 0, -ENOMEM, or -EBADMSG for a list that cannot be read.
 */
#pragma once

#include "common/ranks.h"
#include "health/facts.pb-c.h"
#include "mgmt/pool.pb-c.h"

/* A rank that may be partly out counts as used, unless the status says that it is not. */
int health_used_ranks(const Health__PoolStatus *status, struct rank_set *ret);
/* The same, limited to `ranks`. */
int health_used_among(const Health__PoolStatus *status, const struct rank_set *ranks,
		      struct rank_set *ret);
/* Those of `ranks` that the pool has, with all their targets out. */
int health_out_among(const Health__PoolStatus *status, const struct rank_set *ranks,
		     struct rank_set *ret);
/* Those of `ranks` that the pool does not use, for whatever reason. */
int health_unused_among(const Health__PoolStatus *status, const struct rank_set *ranks,
			struct rank_set *ret);
/* The ranks with all their targets in use, and the pool's ranks in any state. */
int health_whole_ranks(const Health__PoolStatus *status, struct rank_set *ret);
int health_pool_ranks(const Health__PoolStatus *status, struct rank_set *ret);
/* The ranks whose extension the pool has taken back. A probe finds them; an engine calls them disabled. */
int health_new_ranks(const Health__PoolStatus *status, struct rank_set *ret);

/* All ranks of a pool have the same number of targets. 0: it is not known. */
uint32_t health_targets_per_rank(const Health__PoolStatus *status);
/* The indexes of the targets in use, of a rank that is partly out. NULL: they are not known. */
const char *health_partial_targets(const Health__PoolStatus *status, uint32_t rank);
/* The indexes of a rank's targets that are out. -ENODATA: they are not known. */
int health_out_targets(const Health__PoolStatus *status, uint32_t rank, struct rank_set *ret);

/* An upper limit for the number of a rank's targets that are out, unless the rank is new. */
uint32_t health_max_targets_out(const Health__PoolStatus *status, uint32_t rank);

typedef bool (*health_rank_runs_fn)(uint32_t rank, const void *arg);
/*
 * The ranks for which a query of the space would certainly wait in vain, with upstream's engine:
 * those in use that do not run, and the dead ones that the pool has not evicted. runs may be NULL.
 */
int health_blocking_ranks(const Health__PoolStatus *status, health_rank_runs_fn runs,
			  const void *arg, struct rank_set *ret);

/* The ranks and target counts of an engine's answer. The result borrows its texts. */
Health__PoolStatus health_status_of_query(const Mgmt__PoolQueryResp *resp);
