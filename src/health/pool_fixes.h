/* The fixes that several checks of a pool share. */
#pragma once

#include "health/health_private.h"

#define START_TEXT RUN_START_RANKS
#define HELD_TEXT  "ranks of the pool are held, so new clients wait until they run again"
#define FIX_RANKS  FIX(INSPECT, "bring the ranks back; to see why they are down: " RUN_QUERY)
#define FIX_EXIT   FIX(EXIT_MAINTENANCE, "afterwards: " RUN_MAINTENANCE_EXIT_RANK_HOSTS)
#define FIX_KEEP   health_fix_for_last_copies()
#define FIX_WAIT                                                                                   \
	FIX(INSPECT, "first bring back the pool's ranks that are down. Until then a "              \
		     "reintegration would erase what may be the only copy of some data")

/* By itself, the engine excludes at most DAOS_POOL_RF hosts. */
#define FIX_ADMIN_EXCLUDED                                                                         \
	FIXES(STEP(INSPECT,                                                                        \
		   "bring the ranks back, as RANK_ADMIN_EXCLUDED says in: " RUN_HEALTH_VERBOSE),   \
	      STEP(EXCLUDE_RANKS, "Only if their storage is gone for good, which loses that "      \
				  "data of {pool}: " HARM_POOL_EXCLUDE_FORCE_RANKS))
#define FIX_NEEDED FIX(INSPECT, "bring the ranks back; do not exclude them")
#define FIX_EXCLUDE_BRIEFLY                                                                        \
	"allow exclusions for a moment: " RUN_POOL_SET_PROP_SELF_HEAL "; " RUN_POOL_QUERY          \
	". When the query has answered, set the former value again, "                              \
	"usually: " RUN_POOL_SET_PROP_NO_EXCLUDE
#define FIX_MOVE_LEADER                                                                            \
	FIXES(STEP(ROLLING_RESTART,                                                                \
		   "the rank leads the pool, so its reintegration can lose data. Restart it to "   \
		   "move the leadership: " HARM_ROLLING_RESTART_RANKS                              \
		   ". Other pools can change their leaders too, which makes the rest of this "     \
		   "report unsafe to follow. Get a new one: " RUN_HEALTH_REFRESH),                 \
	      STEP(INSPECT, "If that is refused or the rank stays the leader, see \"Skipped "      \
			    "objects\" in docs/engine-faults.md"))
#define FIX_ONLY_LEADER                                                                            \
	FIX(INSPECT, "the rank is the pool's only service replica, so its reintegration can lose " \
		     "data while its engine is uncorrected: " HEALTH_FOLLOW_ONLY_REPLICA)
