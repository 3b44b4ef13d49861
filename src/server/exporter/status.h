/* The state of this server at one moment, as metrics and probes report it. */
#pragma once

#include "replica/progress.h"

struct har_harness;
struct srv_db;

struct srv_export_status {
	bool                stopping; /* shutting down, or being erased */
	bool                is_replica;
	bool                db_open;
	bool                db_failed;
	bool                db_behind;  /* too far behind the leader to answer reads */
	bool                is_leader;  /* leads, and a majority of the voters is active */
	bool                has_leader; /* is the leader, or has heard from one recently */
	size_t              n_engines;
	size_t              n_engines_ready;
	size_t              n_voters_active; /* leader only */
	struct rep_progress progress;        /* leader only */
};

void srv_export_status_get(const struct srv_db *database, const struct har_harness *harness,
			   struct srv_export_status *ret);
