/*
 * The engine keeps the version of the map for which it has queued a task, and a new leader even takes
 * that of the failure. Here, each rebuild starts for the present version, and so does the cleanup
 * after a failed one. A rebuild first gets such a cleanup if the map owes one, or it could copy over
 * a shard that has missed deletions. Only the pool's leader acts, on the engine's first thread.
 */
#include "corrections/pool_map_private.h"

/* In a byte of the first target that no engine uses. KEPT: a cleanup would erase returning data. */
enum debt { CLEAN, LEFT_BEHIND, OWED, KEPT };
static const struct target_ids no_targets = {1, (uint32_t[]){0}}; /* only its address counts */

static int (*find_pool)(void *uuid, struct pool **ret);
static void (*put_pool)(struct pool *pool);
static int (*query_status)(void *uuid, struct status *ret);
static int (*fetch_properties)(struct pool *pool, void *ret);
static int (*request_revert)(void *uuid, const struct target_ids *list);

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
has_target(const struct domain *root, unsigned states)
{
	for (uint32_t i = 0; i < root->n_targets; i++)
		if ((root->targets[i].state & states) != 0)
			return true;
	return false;
}

static bool
may_keep_data(void *uuid)
{
	uint64_t     mode[] = {REINT_MODE, UINT64_MAX}; /* struct daos_prop_entry */
	struct pool *pool;

	if (find_pool(uuid, &pool) == 0) {
		(void)fetch_properties(pool, (word[]){1, (word)mode}); /* from the leader's cache */
		put_pool(pool);
	}
	return mode[1] != 0; /* data_sync */
}

/* A change of an unsettled map leaves copies behind, and the next one can choose their places. */
bool
count_change(void *uuid, void *map, const struct target_ids *list, int operation)
{
	uint8_t *debt = &root_of(map)->targets->padding;

	if (list == &no_targets) {
		if (led_task(uuid) != NULL && led_task(uuid)->version == pool_map.get_version(map))
			*debt = CLEAN;
		(void)pool_map.set_version(map, pool_map.get_version(map) + 1);
	} else if (operation == REINTEGRATE && may_keep_data(uuid))
		*debt = KEPT;
	else if (*debt == LEFT_BEHIND)
		*debt = OWED;
	else if (*debt == CLEAN ? has_target(root_of(map), UNSETTLED)
				: *debt == KEPT && operation == FINISH)
		*debt = LEFT_BEHIND;
	return list == &no_targets;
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
	if (task->operation > UPGRADE || task->version > pool_map.get_version(map) ||
	    (task->operation == REBUILD && task->next_operation != NO_OPERATION)) {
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
	task->version = pool_map.get_version(map);
	if (task->operation == REBUILD && corrects(DEFECT_REVIVED_SHARDS) && root_of(map) != NULL &&
	    root_of(map)->targets->padding == OWED) {
		task->operation      = FAIL_RECLAIM;
		task->next_operation = REBUILD;
		task->next_version   = task->version;
		/* With a version of its own, it ends a former leader's task and does not take it over. */
		(void)request_revert(uuid, &no_targets);
	}
	/* A cleanup would otherwise skip the added ranks, and keep writes whose place has changed. */
	if (task->operation != REBUILD)
		task->reclaim_epoch = now();
	return rc;
}

/* Only the cleanup after a failure covers the targets that are being added. */
static int
end_task(void *uuid, word version, word name, word result, word r5, word r6)
{
	const struct task   *task = (void *)((char *)uuid - offsetof(struct task, uuid));
	void                *map  = map_of(uuid);
	const struct domain *root = map != NULL ? root_of(map) : NULL;
	const struct status *led  = led_task(uuid);

	if (root != NULL && root->targets->padding != CLEAN && led != NULL && led->error == 0 &&
	    led->state == COMPLETED && led->version == pool_map.get_version(map) &&
	    (task->operation == FAIL_RECLAIM ||
	     (task->operation == RECLAIM && !has_target(root, UP))))
		(void)request_revert(uuid, &no_targets); /* or the debt stays */
	return ORIGINAL(end_import, end_task)(uuid, version, name, result, r5, r6);
}

static const struct dependency dependencies[] = {
    {"ds_pool_lookup", (void *)&find_pool},
    {"ds_pool_put", (void *)&put_pool},
    {"ds_rebuild_query", (void *)&query_status},
    {"ds_pool_iv_prop_fetch", (void *)&fetch_properties},
    {"ds_pool_tgt_revert_rebuild", (void *)&request_revert},
    {0}};

struct import end_import   = {"librebuild.so", "rebuild_notify_ras_end", end_task, dependencies};
struct import start_import = {"librebuild.so", "ds_pool_svc_query_map_dist",
			      start_task,      dependencies,
			      .error = STALE,  "DER_STALE"};
