/*
 * The new database has no member and no pool. It has the system's identity and a higher number than
 * the lost one, so the hosts follow it, and their engines join with the ranks in their superblocks.
 */
#include "system/rebuild.h"

#include "common/sysprop.h"
#include "system/ms_status.h"
#include "system/reservation.h"
#include "system/seed_private.h"
#include "system/stale_state_private.h"
#include "system/system.h"

int
sys_copy_classify(const char *dir, enum sys_copy_kind *ret, struct fault *f)
{
	_cleanup_(sys_state_fini) struct sys_state state  = {0};
	struct sys_ms_status                       status = {0};
	struct fault                               why    = FAULT_INIT;
	int  r = sys_ms_status_read(dir, &status, &why) ?: sys_state_load(dir, &state, &why);
	bool is_formatted = status.generation.origin == SYS_ORIGIN_FORMAT;

	sys_ms_status_fini(&status);
	if (r == -EACCES || r == -EPERM || r == -EBUSY || r == -ENOMEM) {
		if (f != NULL)
			*f = why;
		return r;
	}
	if (r < 0)
		*ret = r == -ENOENT && !sys_db_exists(dir) ? SYS_COPY_NONE : SYS_COPY_DAMAGED;
	else if (state.pools.n + state.members.n == 0)
		*ret = SYS_COPY_EMPTY;
	else
		*ret = state.pools.n == 0 && is_formatted ? SYS_COPY_NEW_SYSTEM : SYS_COPY_IN_USE;
	return 0;
}

/* The keys are in order. */
static int
set_attrs(struct sys_state *s, const struct sys_rebuild *hosts)
{
	int r = sys_state_append_attr(s, SYS_ATTR_REBUILT, "true");

	/* New storage of the first replica must not become the rank 0 of existing pools. */
	if (r == 0 && (hosts->identity != 0 || !hosts->has_rank))
		r = sys_state_append_attr(s, SYS_ATTR_REMOVED "0", "unknown");
	/* A late host is not in the group map, so its pools would exclude it at once. */
	return r ?: sys_state_append_attr(s, SYS_ATTR_PROP SYSPROP_SELF_HEAL, "exclude");
}

int
sys_rebuild(const struct sys_rebuild *hosts, const char *dir, const char *address,
	    struct sys_ms_backup *ret, struct fault *f)
{
	_cleanup_(sys_state_fini) struct sys_state state = {0};
	struct sys_seed                            seed  = {.dir       = dir,
							    .address   = address,
							    .state     = &state,
							    .origin    = SYS_ORIGIN_RECOVER,
							    .system_id = hosts->identity,
							    .followed_number = hosts->followed_number};
	int r = sys_state_init(&state) ?: set_attrs(&state, hosts);

	if (r < 0)
		return r;
	state.next_rank = hosts->has_rank ? hosts->highest_rank + 1 : 0;
	/* An empty database in dir must not pass for a later one, which would skip no rank numbers. */
	state.map_version = SYS_MAP_VERSION_GAP;
	return sys_db_seed(&seed, ret, f);
}
