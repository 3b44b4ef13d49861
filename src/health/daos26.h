/* What is different for health if upstream's servers run DAOS 2.6. */
#pragma once

#include "health/pool_probe.h"
#include "health/upstream.h"

/* The lowest N of the servers that are known to run 2.6.N, or -1. */
int health_daos26_patch(const Health__SystemFacts *facts);
/* What the dmg of 2.6.patch has in place of the text that begins at s, or NULL. */
const struct health_equivalent *health_daos26_equivalent(const char *s, int patch);
/* Whether the marked command at s is one of dmg that 2.6.patch is not known to have. */
bool health_daos26_lacks(const char *s, int patch);
/* Corrects what a pool's self_heal means under this version. Does nothing if any is NULL. */
void health_daos26_read_policy(const char *version, const struct health_pool_details *details,
			       Health__PoolStatus *status);
