#include "health/rebuild_failures.h"

#include "common/der.h"

#define APPEARANCES_PER_FAILURE 2 /* before the cleanup, and before the retry */
/* DER_STALE is a restart. Without a new map it has few causes, such as the restart of a rank. */
#define RESTARTS_PER_MAP 4

static bool
is_same_work(const struct health_rebuild_failures *f, const Mgmt__PoolQueryResp *map)
{
	if (f->error == -DER_STALE && map->version != f->version)
		return false;
	return map->total_targets == f->total_targets &&
	       map->disabled_targets == f->disabled_targets &&
	       (map->rebuild->degraded != 0) == f->is_degraded &&
	       (map->rebuild->status == 0 || map->rebuild->status == f->error);
}

void
health_rebuild_failures_add(struct health_rebuild_failures *f, const Mgmt__PoolQueryResp *map)
{
	const Mgmt__PoolRebuildStatus *rebuild = map->rebuild;
	bool                           is_busy, is_shown;

	if (map->status != 0 || rebuild == NULL)
		return;
	if (!is_same_work(f, map))
		*f = (struct health_rebuild_failures){.total_targets    = map->total_targets,
						      .disabled_targets = map->disabled_targets,
						      .is_degraded      = rebuild->degraded,
						      .version          = map->version,
						      .error            = rebuild->status};
	is_busy  = rebuild->state == MGMT__POOL_REBUILD_STATUS__STATE__BUSY;
	is_shown = is_busy && rebuild->status != 0 && rebuild->status != -DER_OP_CANCELED;
	f->appearances += is_shown && !f->is_shown;
	f->is_shown   = is_shown;
	f->is_current = is_shown || (is_busy && f->is_current);
}

int32_t
health_rebuild_failures_repeated(const struct health_rebuild_failures *f)
{
	unsigned tolerated = f->error == -DER_STALE ? RESTARTS_PER_MAP : 1;

	return f->is_current && f->appearances > tolerated * APPEARANCES_PER_FAILURE ? f->error : 0;
}
