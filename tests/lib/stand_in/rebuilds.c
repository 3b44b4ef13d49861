/* The records of a pool's rebuilds, in the stand-in's library. */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

struct rebuilding_pool rebuilding_pool = {.uuid = {7}};

int
ds_pool_lookup(void *uuid, struct rebuilding_pool **ret)
{
	*ret = &rebuilding_pool;
	return 0;
}

void
ds_pool_put(void *pool)
{
	assert(pool == &rebuilding_pool);
}

int
ds_pool_svc_query_map_dist(void *uuid, uint32_t *ret_version, bool *ret_is_idle)
{
	if (ret_version != NULL)
		*ret_version = rebuilding_pool.map->version;
	if (ret_is_idle != NULL)
		*ret_is_idle = !rebuilding_pool.sends_map;
	return 0;
}

int
ds_rebuild_query(void *uuid, struct rebuild_status *ret)
{
	*ret = rebuilding_pool.led;
	return 0;
}

void
ds_rebuild_running_query(void *uuid, uint32_t operation, uint32_t *ret_version, uint64_t *ret_epoch,
			 void *generation)
{
	if (ret_epoch != NULL)
		*ret_epoch = rebuilding_pool.local_epoch;
	*ret_version = rebuilding_pool.local_version;
	if (operation != REBUILD && rebuilding_pool.later_version != 0)
		*ret_version = rebuilding_pool.later_version;
}

void *
rpt_lookup(void *uuid, uint32_t operation, uint32_t version, uint32_t generation)
{
	if (operation != UINT32_MAX && operation != rebuilding_pool.local_operation)
		return NULL;
	assert(rebuilding_pool.local_version != 0);
	return rebuilding_pool.local_job;
}

void
rpt_put(void *job)
{
	assert(job == rebuilding_pool.local_job);
	if (rebuilding_pool.local_job[75] == 0x40)
		rebuilding_pool.local_version = rebuilding_pool.local_job[75] = 0;
}

void
ds_rebuild_abort(void *uuid, uint32_t version, uint32_t generation, uint64_t term)
{
	assert(rebuilding_pool.led.version == 0); /* a leader would not repeat the task */
	rebuilding_pool.local_version = 0;
}

int
rebuild_iv_update(void *channel, struct rebuild_report *report, unsigned shortcut, unsigned mode,
		  bool repeats)
{
	if (!report->is_for_all && rebuilding_pool.led.error == 0)
		rebuilding_pool.led.error = report->error;
	if (report->is_for_all && report->has_ended && mode != 0) {
		rebuilding_pool.local_version = 0;
		/* An engine that lacks the map refuses the first attempt. */
		rebuilding_pool.all_have_ended = repeats || !rebuilding_pool.sends_map;
	}
	return 0;
}

struct rebuild_status *
rebuild_global_pool_tracker_lookup(void *uuid, uint32_t version, uint32_t generation)
{
	return rebuilding_pool.led.version != 0 ? &rebuilding_pool.led : (void *)0;
}

void
rgt_put(void *status)
{
	assert(status == &rebuilding_pool.led);
}

int
rebuild_notify_ras_end(void *uuid, uint32_t version, const char *operation, int result)
{
	return result;
}

int
ds_pool_iv_prop_fetch(void *pool, void *ret)
{
	return STALE;
}

int
ds_pool_tgt_revert_rebuild(void *uuid, const struct target_list *list)
{
	return STALE;
}

int
pool_buf_extract(struct pool_map *map, void **ret)
{
	return STALE;
}
