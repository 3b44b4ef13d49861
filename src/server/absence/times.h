/* How long the engines take with the site's settings, and the limits that follow from it. Pure. */
#pragma once

#include <stdint.h>

struct cfg_server;

struct avail_times {
	uint64_t rpc_ms;         /* crt_timeout */
	uint64_t death_ms;       /* from the loss of a rank until the engines consider it dead */
	uint64_t event_delay_ms; /* from the last death until a pool service handles its queue */

	/* Limits. Faster settings do not shorten them, except for queue_ms. */
	uint64_t detect_ms;   /* for the engines to notice a host that is off */
	uint64_t queue_ms;    /* for a pool service to handle its queue */
	uint64_t change_ms;   /* for a change of a pool, which a new client can lock for rpc_ms */
	uint64_t resume_ms;   /* for one try to resume a pool; it locks administrators out */
	uint64_t restore_ms;  /* for the pools to get their own self_heal back */
	uint64_t evict_ms;    /* for the pools to evict ranks that have left the group */
	uint64_t converge_ms; /* for a group map to reach all engines */
};

/* The slowest settings among the engines of this configuration. NULL: the engine's defaults. */
struct avail_times avail_times_of(const struct cfg_server *cfg);
/* The limits that are safe while some engines have the times of a, and others those of b. */
struct avail_times avail_times_for_both(struct avail_times a, struct avail_times b);
