/*
 * Erasure-code aggregation after a rebuild. It must notice what the rebuild has written. And a
 * rebuilt shard is right only from the rebuild's epoch on: it lacks overwritten versions, and its
 * extents can have later epochs than on the other shards.
 */
#include "common/util.h"
#include "corrections/wrong_blocks_private.h"

#define IN_PROGRESS (-2018) /* DER_INPROGRESS: aggregation tries again, and logs nothing */

struct engine_functions engine;

PER_TARGET uint64_t        rebuild_started;
static PER_TARGET uint64_t rebuild_wrote;

/* Aggregation skips containers and keys without a recent write, and counts only those of clients. */
static int
open_for_rebuild(unsigned char *pool, unsigned char *uuid, bool locked, void **ret)
{
	int rc = ORIGINAL(open_import, open_for_rebuild)(pool, uuid, locked, ret);

	if (rc == 0 && *ret != NULL) {
		engine.record_write(*ret);
		rebuild_wrote = engine.now();
	}
	return rc;
}

static void
last_write_to_key(void *key, uint32_t type, uint64_t *ret, bool standalone)
{
	ORIGINAL(last_write_import, last_write_to_key)(key, type, ret, standalone);
	*ret = MAX(*ret, rebuild_wrote);
}

/* Each target of the pool calls this after the rebuild's epoch has been chosen. */
static void
pause_for_rebuild(void *pool, int timeout_s)
{
	ORIGINAL(pause_import, pause_for_rebuild)(pool, timeout_s);
	rebuild_started = engine.now();
}

/* A pass lags behind the clock, so after a short rebuild it could end before the rebuild's epoch. */
static int
run_pass(void *query, void *anchors, void *enter, void *leave, void *arg, void *dtx)
{
	if (engine.now() < rebuild_started + engine.from_ns(engine.lag_s() * UINT64_C(1000000000)))
		return IN_PROGRESS;
	return ORIGINAL(pass_import, run_pass)(query, anchors, enter, leave, arg, dtx);
}

struct import open_import       = {OBJECT_MODULE, "ds_cont_child_open_create", open_for_rebuild};
struct import last_write_import = {"libvos_srv.so", "vos_ilog_last_update", last_write_to_key};
struct import pause_import      = {"librebuild.so", "ds_cont_child_wait_ec_agg_pause",
				   pause_for_rebuild};
struct import pass_import       = {OBJECT_MODULE, "vos_iterate_obj", run_pass};
