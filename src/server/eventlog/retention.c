/*
 * Jobs create, change and destroy pools by the thousand, while the system itself changes rarely.
 * The rule needs only what every release has stored, so it also covers the events of older ones.
 */
#include "server/eventlog/retention.h"

#include "common/str.h"

/* These name a pool, but belong to the repair of the system and not to a job. */
static const char *const pool_repairs[] = {"pool_acknowledge", "pool_drain", "pool_exclude",
					   "pool_import", "pool_reintegrate"};

static bool
is_pool_traffic(const Admin__Event *e)
{
	for (size_t i = 0; i < ARRAY_SIZE(pool_repairs); i++)
		if (str_eq(e->id, pool_repairs[i]))
			return false;
	/* The cleanup after a job closes handles in all pools, and names none. */
	return !str_empty(e->pool_uuid) || !str_empty(e->pool_label) ||
	       str_eq(e->id, "system_cleanup");
}

bool
srv_retention_is_lasting(const Admin__Event *e)
{
	return (e->is_protected || str_eq(e->kind, SRV_KIND_SYSTEM)) && !is_pool_traffic(e);
}
