/* The leader's check before a step erases excluded ranks. health/erasure.h has the rule. */
#pragma once

#include "common/uuid.h"
#include "health/erasure.h"

struct srv_pools;

struct srv_erasure {
	enum health_erasing_step step;
	const struct uuid       *pool;  /* NULL: all */
	const struct rank_set   *ranks; /* copied */
	/* Optional. Takes those out of *ranks that the step leaves alone in the pool. */
	int (*limit)(const struct uuid *pool, struct rank_set *ranks, void *arg);
	/*
	 * err is 0, -EPERM with the refusal in f, -ECANCELED if this server does not lead any more, or
	 * -ETIMEDOUT if the pool of a reintegration or a drain is silent. notice is "" if there is none.
	 */
	void (*cb)(int err, const struct fault *f, const char *notice, void *arg);
	void *arg;
};

/*
 * Reads the present maps. For any other pool that is silent, its history decides. When cb runs, an
 * acknowledgement covers the failures that the maps have shown. It runs later, unless this fails.
 */
int srv_pools_check_erasure(struct srv_pools *s, const struct srv_erasure *erasure);
