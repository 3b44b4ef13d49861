/* Every check stops maintenance unless it stands here. */
#include "maintenance/fitness.h"

enum effect { STOPS, NEVER_STOPS, STOPS_UNLESS_AWAY };

static const enum effect effects[_HEALTH_CHECK_MAX + 1] = {
    /* A restart is their remedy, or does not change them. */
    [HEALTH_BACKUP_MISSING]           = NEVER_STOPS,
    [HEALTH_ENGINE_OUTDATED]          = NEVER_STOPS,
    [HEALTH_ENGINE_SETTINGS_OUTDATED] = NEVER_STOPS,
    [HEALTH_ENGINE_SLOW_COMMITS]      = NEVER_STOPS,
    [HEALTH_ENGINE_UNCORRECTED]       = NEVER_STOPS,
    [HEALTH_ENGINE_UNQUALIFIED]       = NEVER_STOPS,
    [HEALTH_FAULT_DOMAIN_CHANGED]     = NEVER_STOPS,
    [HEALTH_FAULT_DOMAIN_SHARED]      = NEVER_STOPS,
    [HEALTH_POOL_INCREMENTAL]         = NEVER_STOPS,
    [HEALTH_POOL_TOO_FEW_DOMAINS]     = NEVER_STOPS,
    /* Maintenance judges it for each host. */
    [HEALTH_STORAGE_VOLATILE] = NEVER_STOPS,

    [HEALTH_HOST_MAINTENANCE]    = STOPS_UNLESS_AWAY,
    [HEALTH_MAINTENANCE_OVERDUE] = STOPS_UNLESS_AWAY,
    [HEALTH_RANK_ADMIN_EXCLUDED] = STOPS_UNLESS_AWAY,
    [HEALTH_RANK_NOT_JOINED]     = STOPS_UNLESS_AWAY,
    [HEALTH_RANK_UNRESPONSIVE]   = STOPS_UNLESS_AWAY,
    [HEALTH_REPLICA_DOWN]        = STOPS_UNLESS_AWAY,
    [HEALTH_SERVER_UNREACHABLE]  = STOPS_UNLESS_AWAY,
};

static bool
is_away(const struct health_item *item, const Health__SystemFacts *facts, const bool *away)
{
	size_t n_away = 0;

	for (size_t i = 0; i < facts->n_hosts; i++)
		if (facts->hosts[i] == item->host)
			return away[i];
	for (size_t i = 0; i < facts->n_ranks; i++)
		n_away += away[facts->ranks[i]->host] &&
			  rank_set_has(&item->ranks, facts->ranks[i]->rank);
	return n_away > 0 && n_away == rank_set_count(&item->ranks);
}

bool
health_permits_maintenance(const struct health_item *item, const Health__SystemFacts *facts,
			   const bool *away)
{
	if (effects[item->check] == STOPS_UNLESS_AWAY)
		return away != NULL && is_away(item, facts, away);
	return effects[item->check] == NEVER_STOPS;
}
