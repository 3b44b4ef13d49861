/* For dmg: takes all disabled ranks of a pool back without erasing them. */
#pragma once

#include <daos_control/pool.h>

struct ctl_keep_data {
	const char *pool;
	const char *ranks; /* if not NULL, they must include all disabled ranks */
	bool        is_dry_run;
	uint64_t    timeout_ms; /* for the rebuilds before and after; 0: none */
	void (*on_progress)(const char *text);
	void (*on_warning)(const char *text);
};

/*
 * Returns when the pool has rebuilt. It can be repeated after a failure or an interruption at any
 * point. *ret has a row for each rank that has returned. If the leader's checks refuse a rank, nothing
 * is changed and the result is 0: *ret then has the rows of those that are refused.
 */
int ctl_pool_keep_data(struct daosctl *c, const struct ctl_keep_data *req,
		       struct daosctl_pool_results *ret, struct daosctl_error *e);
