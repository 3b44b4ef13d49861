/* Asks the hosts of all members whether their ranks can be reset, before the first one is. */
#pragma once

#include "server/mgmt/mgmt_private.h"
#include "server/mgmt/rank_results.h"

typedef void (*srv_erase_check_cb)(int err, void *arg);

/*
 * Adds an error to `results` for each rank that runs or whose host does not answer, then calls
 * cb. A host that refuses the question, as upstream's server does, is no obstacle.
 * An AdminExcluded rank whose host does not answer gets a result without an error: it is skipped.
 * A voter that does not answer sets `f`.
 *
 * Returns a negative errno when cb will not be called: -ENOENT if there is no host to ask.
 */
int srv_erase_check(struct srv_mgmt *s, uint64_t time_ms, struct srv_rank_results *results,
		    struct fault *f, srv_erase_check_cb cb, void *arg);
