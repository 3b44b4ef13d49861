/*
 * Storage that lacks the rank's last start may hold outdated values and Raft votes. The engine does
 * not serve it, and changes nothing on it, until an administrator accepts it.
 */
#pragma once

#include "common/fault.h"
#include "drpc/last_start.h"

struct engine;

/* Before the store is opened: takes an administrator's acceptance. */
int eng_rollback_open(struct engine *e, struct fault *f);
/* What the leader compares with its record before the join. None, if the storage has no pool. */
struct start_history eng_rollback_starts(struct engine *e);
/*
 * Before SetUp. It also covers storage without a pool, which the leader does not compare.
 * last_start: the rank's previous incarnation as the system recorded it; 0: unknown.
 */
int eng_rollback_check(struct engine *e, uint64_t last_start, struct fault *f);
