/*
 * Storage that was rolled back to before the rank's last start holds outdated values and Raft votes.
 * Its pools are moved to `daos_sys/outdated-<incarnation>`, so the rank is empty and nothing is deleted.
 */
#pragma once

#include "common/fault.h"

struct engine;

/* Before SetUp. last_start: the rank's previous incarnation as the system recorded it; 0: unknown. */
int eng_rollback_check(struct engine *e, uint64_t last_start, struct fault *f);
/* Before the store is opened: completes a move that was interrupted. */
int eng_rollback_resume(struct engine *e, struct fault *f);
