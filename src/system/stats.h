/* Figures of a running system database, for metrics. */
#pragma once

#include "common/histogram.h"

struct rep_progress;
struct sys_db;

/* Changes that this replica put into the log as the leader, since the database was opened. */
struct sys_commit_stats {
	struct histogram duration; /* from the log append until committed and applied */
	uint64_t         failures; /* refused by the log, or the outcome is unknown */
};

const struct sys_commit_stats *sys_db_commit_stats(const struct sys_db *db);
/* The space left to this replica: on its file system, and allocated ahead for its log. */
int sys_db_space(const struct sys_db *db, uint64_t *ret_free_bytes, uint64_t *ret_reserve_bytes);
/* As rep_node_progress(). */
void sys_db_progress(const struct sys_db *db, struct rep_progress *ret);
