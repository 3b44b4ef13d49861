/* What a pool's upgrade means for the other checks, and for the status. */
#pragma once

#include <stdbool.h>

#include "health/facts.pb-c.h"

#define HEALTH_FOLLOW_FAILED_UPGRADE "follow \"If an upgrade fails\" in docs/pools.md"

bool health_pool_is_upgrading(const Health__PoolStatus *status);
/* Whether its upgrade is in progress or has failed, so that no client can connect. */
bool health_pool_is_closed(const Health__PoolStatus *status);
/*
 * Whether a rebuild runs, has failed or was stopped. The engine reports a failed upgrade as a failed
 * rebuild until it restarts, but that has reduced no redundancy and does not count.
 */
bool health_pool_has_rebuild(const Health__PoolStatus *status);
