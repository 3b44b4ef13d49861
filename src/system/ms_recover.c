/*
 * Recovery and restore. Both start a new generation; they differ in where its state comes from.
 */
#include "system/ms_recover.h"

#include <string.h>

#include "common/fs.h"

#include "system/seed_private.h"

#define SNAPSHOT_MAX (256 * MIB)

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

static int
read_snapshot(const char *path, struct sys_state *ret, struct fault *f)
{
	_cleanup_(freep) char *buf = NULL;
	size_t                 len;
	int                    r = fs_read_file(path, SNAPSHOT_MAX, &buf, &len);

	return r < 0 ? fault_plain(f, r, "%s", strerror(-r)) : sys_snapshot_unpack(buf, len, ret, f);
}

int
sys_ms_restore(const char *dir, const char *address, const char *snapshot, struct sys_ms_backup *ret,
	       struct fault *f)
{
	struct sys_state s;
	struct sys_seed  seed = {.dir = dir, .address = address, .state = &s, .origin = SYS_ORIGIN_RESTORE};
	int              r    = read_snapshot(snapshot, &s, f);

	if (r < 0)
		return r;
	r = sys_db_seed(&seed, ret, f);
	sys_state_fini(&s);
	return r;
}
