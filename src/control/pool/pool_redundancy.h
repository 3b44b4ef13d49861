/*
 * What dmg says about the redundancy of a pool's default class. These functions only advise: if a
 * request fails, they write nothing.
 */
#pragma once

#include <daos_control/pool.h>
#include <daos_control/system.h>

#include "common/str.h"
#include "plan/plan.pb-c.h"

/*
 * For a pool of upstream's engine that is not degraded: writes a warning if it has too few fault
 * domains. It asks no other pool, and nothing if the server is upstream's.
 */
void ctl_warn_of_reduced_redundancy(struct daosctl *c, const struct daosctl_pool *pool,
				    uint64_t limit_ms, struct strbuf *out);
/* Writes a warning if the drain leaves too few fault domains. A NULL pool stands for all. */
void ctl_warn_of_drained_classes(struct daosctl *c, const char *pool,
				 struct daosctl_rank_filter filter, uint64_t limit_ms,
				 struct strbuf *out);
/* Writes a warning if the planned pool could not be drained, or only at the cost of redundancy. */
void ctl_warn_of_planned_drains(const Plan__PoolPlan *plan, struct strbuf *out);
