/* Asks the hosts of all members whether their ranks can be reset, before the first one is. */
#pragma once

#include "server/mgmt/mgmt_private.h"
#include "server/mgmt/rank_results.h"

typedef void (*srv_erase_check_cb)(int err, void *arg);

/*
 * Adds an error to `obstacles` for each rank that runs or whose host does not answer, then calls
 * cb. A host that refuses the question, as older servers do, is no obstacle.
 *
 * Returns a negative errno when cb will not be called: -ENOENT if there is no rank to reset.
 */
int srv_erase_check(struct srv_mgmt *s, uint64_t time_ms, struct srv_rank_results *obstacles,
		    srv_erase_check_cb cb, void *arg);
