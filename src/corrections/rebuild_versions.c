/*
 * The engine keeps the version of the map for which it has queued a task, and a new leader even takes
 * that of the failure. Here, each rebuild starts for the present version, and so does the cleanup
 * after a failed one. Only the pool's leader acts, on the engine's first thread.
 */
#include <string.h>

#include "corrections/pool_map_private.h"

struct pool { /* the start of struct ds_pool */
	uint64_t      link[6];
	unsigned char uuid[UUID_SIZE];
	void         *handles[2], *lock, *map;
};

struct task { /* the start of struct rebuild_task */
	void             *link[2];
	unsigned char     uuid[UUID_SIZE];
	struct target_ids targets;
	uint32_t          operation;
	uint64_t          reclaim_epoch, due;
	uint32_t          version;
};

static int (*find_pool)(void *uuid, struct pool **ret);
static void (*put_pool)(struct pool *pool);
static int (*query_status)(void *uuid, struct status *ret);
static uint64_t (*now)(void); /* as an epoch */

void *
map_of(void *uuid)
{
	struct pool *pool;
	void        *map = NULL;

	if (find_pool(uuid, &pool) != 0)
		return NULL;
	if (memcmp(pool->uuid, uuid, UUID_SIZE) == 0)
		map = pool->map;
	else
		correction_revoke(&start_import);
	put_pool(pool); /* the caller has a reference too */
	return map;
}

static bool
has_work(const struct task *task, void *map)
{
	struct component *t;

	for (int i = 0; i < task->targets.count; i++)
		if (pool_map.find_target(map, task->targets.ids[i], &t) == 1 &&
		    (t->state & UNSETTLED) != 0 &&
		    (t->state == UP ? t->changed : t->failure) <= task->version)
			return true;
	return false;
}

/* A starting task calls this until all engines have the present map. */
static int
start_task(void *uuid, void *ret_version, void *ret_is_idle, word r4, word r5, word r6)
{
	int rc = ORIGINAL(start_import, start_task)(uuid, ret_version, ret_is_idle, r4, r5, r6);
	struct task *task = (void *)((char *)uuid - offsetof(struct task, uuid));
	void        *map  = rc == 0 ? map_of(uuid) : NULL;

	if (map == NULL || task->operation == RECLAIM || task->operation == UPGRADE)
		return rc;
	if (task->operation > UPGRADE || task->version > pool_map.get_version(map)) {
		correction_revoke(&start_import);
		return rc;
	}
	if (task->operation == REBUILD && !has_work(task, map)) {
		struct status last;

		if (query_status(uuid, &last) != 0 ||
		    (last.error != 0 && last.error != STALE && last.version >= task->version))
			return rc; /* the engine has given it up, and the status must keep that error */
		/* Its targets went back. This removes the copies for them, and ends the status. */
		task->operation = RECLAIM;
	}
	/* A cleanup would otherwise skip the added ranks, and keep writes whose place has changed. */
	if (task->operation != REBUILD)
		task->reclaim_epoch = now();
	task->version = pool_map.get_version(map);
	return rc;
}

static const struct dependency dependencies[] = {{"ds_pool_lookup", (void *)&find_pool},
						 {"ds_pool_put", (void *)&put_pool},
						 {"ds_rebuild_query", (void *)&query_status},
						 {"d_hlc_get", (void *)&now},
						 {0}};

struct import start_import = {"librebuild.so", "ds_pool_svc_query_map_dist",
			      start_task,      dependencies,
			      .error = STALE,  "DER_STALE"};
