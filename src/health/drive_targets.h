/*
 * Which targets of a rank can be reintegrated. Upstream's engine accepts any, and the whole pool
 * stops working if one of them has no working storage. See DEFECT_FAULTY_TARGETS.
 */
#pragma once

#include "common/ranks.h"
#include "health/facts.pb-c.h"

struct health_blocked_targets {
	struct rank_set faulty;   /* their drive is faulty or gone */
	struct rank_set unopened; /* the others that the engine opens only at its next start */
	/* One of the rank's faulty drives; NULL: none. It is part of the facts. */
	const Health__FaultyDevice *device;
	bool
	    all; /* the engine's own drive has failed, or the targets of a faulty one are not known */
};

/* `host` may be NULL. The embedded engine has none. *ret must be empty. -EBADMSG, -ENOMEM. */
int  health_find_blocked_targets(const Health__HostFacts *host, uint32_t rank,
				 struct health_blocked_targets *ret);
void health_blocked_targets_fini(struct health_blocked_targets *b);
bool health_blocks_any(const struct health_blocked_targets *b);
/* Removes the blocked ones from a set of targets. -ENOMEM. */
int health_remove_blocked(struct rank_set *targets, const struct health_blocked_targets *b);
