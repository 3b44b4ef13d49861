/* For dmg: waits until pools have moved the data of targets that were changed. */
#pragma once

#include <daos_control/pool.h>

/* A pool whose end is reported by itself. */
struct ctl_awaited_pool {
	const char *name, *uuid;
	const char *ranks; /* `0-3,7` */
	uint32_t    version_before;
	void       *arg;
};

enum ctl_wait_failure {
	CTL_WAIT_UNFINISHED, /* the change may still be in effect */
	CTL_WAIT_DESTROYED,
	CTL_WAIT_TAKEN_BACK, /* an extension */
};

struct ctl_rebuild_wait {
	/* The pools and ranks of the change. Those that have failed are left out. May be NULL. */
	const struct daosctl_pool_results *changed;
	/* Instead of `changed`. on_failure gets the `arg` of each one whose rebuild was not seen to end. */
	const struct ctl_awaited_pool *pools;
	size_t                         n_pools;
	void (*on_failure)(const struct daosctl_error *e, enum ctl_wait_failure failure, void *arg);
	/*
	 * A request for all pools does not report what an earlier one has begun. If there may have been
	 * one, this is the filter, and the other pools are asked about those ranks too. Otherwise NULL.
	 */
	const struct daosctl_rank_filter *unreported;
	const uint32_t                   *targets; /* of each rank; none: all */
	size_t                            n_targets;
	bool                              are_leaving; /* an exclusion or a drain */
	bool     is_for_all_pools; /* then a pool that is destroyed meanwhile is no failure */
	uint32_t version_before;   /* ctl_pool_map_version(); 0: not known */
	uint64_t timeout_ms;       /* 0: none */
	bool    *ret_was_repeated; /* an attempt of some rebuild was seen to fail; may be NULL */
	/* Gets a short description of the progress. May be NULL. */
	void (*on_progress)(const char *text);
};

/* The version of a pool's map, or 0 if the pool does not answer at once. */
uint32_t ctl_pool_map_version(struct daosctl *c, const char *pool);
/*
 * Waits for every pool, also after one has failed, and through outages of the pools and of the
 * management service. -ETIMEDOUT, -EREMOTEIO or -ENOMEM.
 */
int ctl_rebuild_wait(struct daosctl *c, const struct ctl_rebuild_wait *req,
		     struct daosctl_error *e);

struct rpc_status;
/* Whether a query that has failed like this is not worth repeating. */
bool ctl_ends_pool_wait(int err, const struct rpc_status *s, const struct daosctl_error *e);

/* daosctl_system_drain(), which also says whether an earlier copy of the request may have acted. */
int ctl_system_drain(struct daosctl *c, const struct daosctl_system_drain_req *req,
		     struct daosctl_pool_results *ret, bool *ret_was_repeated,
		     struct daosctl_error *e);
