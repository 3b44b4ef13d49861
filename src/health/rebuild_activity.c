/* Compares each answer of a pool with the previous one. */
#include "health/rebuild_activity.h"

#include "common/der.h"

#define QUEUED_MS 5000 /* the engine begins a rebuild so long after the latest change */

bool
health_rebuild_has_begun(const struct health_rebuild_activity *a, uint64_t now_ms)
{
	return a->is_busy && (a->has_begun || now_ms - a->changed_ms >= QUEUED_MS);
}

uint64_t
health_rebuild_unmoved_ms(const struct health_rebuild_activity *a, uint64_t now_ms)
{
	return a->is_busy ? now_ms - a->moved_ms : 0;
}

/* Targets count as in use from the start. The map that finishes them has only a new version. */
static bool
fills_targets(const struct health_rebuild_activity *a, uint32_t version, uint32_t in_use,
	      bool is_busy)
{
	if (a->version == 0 || (a->is_busy && !is_busy))
		return false;
	if (in_use == a->targets_in_use)
		return a->fills_targets && version == a->version;
	return a->fills_targets || in_use > a->targets_in_use;
}

void
health_rebuild_activity_add(struct health_rebuild_activity *a, const Mgmt__PoolQueryResp *map,
			    uint64_t now_ms)
{
	const Mgmt__PoolRebuildStatus *rebuild = map->rebuild;
	uint32_t                       in_use  = map->total_targets - map->disabled_targets;
	bool                           is_busy, has_changed;

	if (map->status != 0 || rebuild == NULL)
		return;
	is_busy     = rebuild->state == MGMT__POOL_REBUILD_STATUS__STATE__BUSY;
	has_changed = map->version != a->version || is_busy != a->is_busy;

	a->has_begun     = is_busy && health_rebuild_has_begun(a, now_ms);
	a->fills_targets = fills_targets(a, map->version, in_use, is_busy);
	/* A rebuild that is only queued shows the error with which an earlier one has ended. */
	a->has_restarted =
	    a->has_begun &&
	    (a->has_restarted || (rebuild->status != 0 && rebuild->status != -DER_OP_CANCELED));
	if (has_changed)
		a->changed_ms = now_ms;
	if (has_changed || rebuild->objects != a->objects || rebuild->records != a->records)
		a->moved_ms = now_ms;

	a->version        = map->version;
	a->targets_in_use = in_use;
	a->objects        = rebuild->objects;
	a->records        = rebuild->records;
	a->is_busy        = is_busy;
}
