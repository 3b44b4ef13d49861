/*
 * Decides from a pool's answers whether the rebuild of one change has ended. No I/O.
 *
 * A pool reports one rebuild status, without the map version that it belongs to, so the status may
 * be that of an earlier or a later rebuild. The states of the changed targets decide instead.
 */
#pragma once

#include "common/util.h"

/*
 * So many samples in a row, a second apart, must show a stop or a failure. The cleanup of an earlier
 * rebuild can end with one while this rebuild is still queued, for 5 s.
 */
#define CTL_REBUILD_CONFIRMATIONS 8

/* What a query of the pool has answered. */
struct ctl_rebuild_sample {
	uint32_t version; /* of the map */
	bool     is_busy;
	int32_t  status;
	size_t   n_moving; /* targets of the change whose data has yet to move */
	size_t   n_astray; /* those that are neither at their goal nor on the way to it */
};

enum ctl_rebuild_verdict {
	CTL_REBUILD_RUNS,
	CTL_REBUILD_RETRIES,   /* after a failure */
	CTL_REBUILD_NOT_BEGUN, /* the pool runs no rebuild, and has not ended this one */
	CTL_REBUILD_DONE,
	CTL_REBUILD_FAILED,
	CTL_REBUILD_STOPPED,
	CTL_REBUILD_UNDONE, /* no data moves any more, and some targets are not at their goal */
};

/* Zeroes, except for version_before. */
struct ctl_rebuild_progress {
	uint32_t version_before; /* of the map before the change; 0: not known */
	uint32_t version_at_goal;
	int32_t  last_failure; /* of the samples that can be about this change */
	unsigned n_ended;      /* the latest samples that show a stop or a failure */
	bool     was_idle;     /* some sample has shown no rebuild */
	bool     was_repeated; /* an attempt has failed, or was cancelled, before the goal */
	bool     is_current;   /* the pool's status is no longer that of an earlier rebuild */
};

enum ctl_rebuild_verdict ctl_rebuild_judge(struct ctl_rebuild_progress     *p,
					   const struct ctl_rebuild_sample *s);
