/* Which findings let work on the hosts go on: the rule of dmg system health --for-maintenance. */
#pragma once

#include "health/health.h"

/*
 * Whether the finding itself is no reason to keep the next host in service. away[i] says that the work
 * goes on without facts->hosts[i]; `away` may be NULL.
 */
bool health_permits_maintenance(const struct health_item *item, const Health__SystemFacts *facts,
				const bool *away);
