/* A recovery starts a new generation from the state of this replica. */
#include "system/ms_recover.h"

#include "system/seed_private.h"

int
sys_ms_recover(const char *dir, const char *address, struct sys_ms_backup *ret, struct fault *f)
{
	struct sys_state s;
	struct sys_seed  seed = {.dir = dir, .address = address, .state = &s, .origin = SYS_ORIGIN_RECOVER};
	int              r    = sys_state_load(dir, &s, f);

	if (r < 0)
		return r;
	r = sys_db_seed(&seed, ret, f);
	sys_state_fini(&s);
	return r;
}
