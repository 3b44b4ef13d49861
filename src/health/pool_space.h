/* The one figure for how full a pool is: health, the status and the metrics all use it. */
#pragma once

#include "health/facts.pb-c.h"

/* Of the fullest target; 100 where the engine refuses writes. The tier's size must not be 0. */
unsigned health_tier_used_percent(const Health__PoolStatus *status, const Health__PoolTier *tier);
