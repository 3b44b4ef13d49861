/* The one figure for how full a pool is: health, the status and the metrics all use it. */
#pragma once

#include <stdbool.h>

#include "health/facts.pb-c.h"

/* What upstream's engine keeps back on a target of this size, and reports as used. */
double health_reserved_bytes(bool nvme, double target_bytes);
/* Of the fullest target; 100 where the engine refuses writes. The tier's size must not be 0. */
unsigned health_tier_used_percent(const Health__PoolStatus *status, const Health__PoolTier *tier);
/* The same once the data on each target has grown by this factor. The engine's reserves do not grow. */
unsigned health_tier_future_percent(const Health__PoolStatus *status, const Health__PoolTier *tier,
				    double growth);
