#include "health/rebuild_failures.h"

#include "common/der.h"

#define APPEARANCES_PER_FAILURE 2 /* before the cleanup, and before the retry */

void
health_rebuild_failures_add(struct health_rebuild_failures *f, const Mgmt__PoolQueryResp *map)
{
	const Mgmt__PoolRebuildStatus *rebuild = map->rebuild;

	if (map->status != 0 || rebuild == NULL)
		return;
	if (rebuild->state != MGMT__POOL_REBUILD_STATUS__STATE__BUSY ||
	    rebuild->status == -DER_OP_CANCELED) {
		*f = (struct health_rebuild_failures){0};
		return;
	}
	if (map->version != f->map_version)
		*f = (struct health_rebuild_failures){.map_version = map->version};
	if (rebuild->status != 0) {
		f->appearances += !f->is_shown;
		f->error = rebuild->status;
	}
	f->is_shown = rebuild->status != 0;
}

int32_t
health_rebuild_failures_repeated(const struct health_rebuild_failures *f)
{
	return f->appearances > APPEARANCES_PER_FAILURE ? f->error : 0;
}
