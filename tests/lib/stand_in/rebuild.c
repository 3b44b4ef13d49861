/* The stand-in's librebuild.so. */
#include <assert.h>
#include <stddef.h>

#include "stand_in.h"

void
start_rebuild(uint64_t pool)
{
#ifndef WITHOUT_LOOKUP
	uint64_t result = ds_pool_child_lookup((uint64_t[2]){pool}, 1, 2, 3);

	assert(result == 123);
#endif
}

static struct shard
reclaim(uint64_t move_began, bool after_failure)
{
	struct shard s         = {BUSY, 1};
	uint64_t     epochs[2] = {0, move_began};

	if (!pl_obj_layout_contains(NULL, NULL, 0, 0, 0, after_failure))
		while (vos_discard(&s, NULL, epochs, NULL, NULL) == BUSY)
			;
	return s;
}

bool
keeps_moved_writes(void)
{
	uint64_t     began   = d_hlc_get();
	uint64_t     written = d_hlc_get();
	struct shard moved   = reclaim(began, false);
	struct shard failed  = reclaim(began, true);

	assert(failed.discarded_to == began); /* that shard still gets the clients' writes */
	return moved.discarded_to < written;
}

struct task {
	uint64_t           link[2], uuid[2];
	struct target_list targets;
	uint32_t           operation;
	uint64_t           reclaim_epoch, due;
	uint32_t           version, unused[3], next_operation;
};

static struct pool_map map = {
    5, {{0, IN_USE, .id = 0}, {0, DOWN, .id = 1, .failure_sequence = 2}, {0, NEW, .id = 2}}};

static struct task
start_task(uint32_t operation, uint32_t target, int last_error)
{
	struct task task = {
	    .uuid = {7}, {1, &target}, operation, .version = 2, .next_operation = 0xffff};
	uint32_t version;

	rebuilding_pool.map = &map;
	rebuilding_pool.led = (struct rebuild_status){2, .error = last_error};
	assert(ds_pool_svc_query_map_dist(task.uuid, &version, NULL) == 0 && version == 5);
	task.targets.ids = NULL;
	return task;
}

bool
starts_for_old_version(void)
{
	if (start_task(REBUILD, 1, 0).version != 5)
		return true;
	assert(start_task(FAIL_RECLAIM, 1, 0).reclaim_epoch != 0);
	assert(start_task(RECLAIM, 1, 0).version == 2);
	assert(start_task(REBUILD, 2, STALE).operation == RECLAIM);
	assert(start_task(REBUILD, 2, BUSY).operation == REBUILD);
	return false;
}

/* Returns the error of the leader's rebuild. */
static int
report(uint32_t version, uint32_t rank)
{
	rebuilding_pool.map           = &map;
	rebuilding_pool.led           = (struct rebuild_status){version};
	rebuilding_pool.local_version = version;
	assert(rebuild_iv_update(NULL,
				 &(struct rebuild_report){{7}, .rank = rank, .version = version}, 1,
				 0, false) == 0);
	assert(rebuilding_pool.local_version != 0); /* other engines may still prepare it */
	return rebuilding_pool.led.error;
}

/* The leader's own announcement must pass, however outdated its task is. */
static bool
ends_own_task(void)
{
	struct rebuild_report end = {{7}, .version = 4, .has_ended = 1, .is_for_all = 1};

	(void)report(4, 0);
	return rebuild_iv_update(NULL, &end, 0, 2, true) == 0 && rebuilding_pool.local_version == 0;
}

/* Whether a rank ends its part of a rebuild that nobody leads. Rank 0 leads the pool. */
static bool
ends_orphan(uint32_t rank, uint32_t later_version, bool sends_map)
{
	struct rebuild_report r = {{7}, .term = 3, .rank = rank, .version = 4};

	rebuilding_pool.led           = (struct rebuild_status){0};
	rebuilding_pool.local_version = r.version;
	rebuilding_pool.local_job[54] = (uint32_t)r.term;
	rebuilding_pool.local_job[0] = rebuilding_pool.local_job[72] = 1; /* pointers */
	rebuilding_pool.later_version                                = later_version;
	rebuilding_pool.sends_map                                    = sends_map;
	assert(rebuild_iv_update(NULL, &r, 1, 0, false) == 0);
	rebuilding_pool.later_version = 0;
	return rebuilding_pool.local_version == 0;
}

/* Whether the engine would end its part under a new leader. The scan waits until version 4 is settled. */
static bool
may_end(uint32_t settled, struct rebuild_report r)
{
	r.uuid[0] = 7;
	r.term = rebuilding_pool.local_job[54] = 3;
	r.version = rebuilding_pool.local_version = 4;
	r.rank                                    = 1;
	rebuilding_pool.local_job[71]             = settled;
	rebuilding_pool.local_job[72]             = 1;
	rebuilding_pool.local_job[75] |= r.has_scanned ? 0x10 : 0;
	assert(rebuild_iv_update(NULL, &r, 1, 0, false) == 0);
	return rebuilding_pool.local_job[75] == 0x10;
}

bool
keeps_orphaned_reclaim(void)
{
	bool keeps = false;

	for (uint32_t operation = REBUILD; operation <= FAIL_RECLAIM; operation++) {
		rebuilding_pool.local_operation = operation;
		assert(!may_end(3, (struct rebuild_report){.is_for_all = 1}));
		keeps |= may_end(3, (struct rebuild_report){0}) != (operation != REBUILD);
		assert(!may_end(4, (struct rebuild_report){0})); /* a scan that runs must finish */
		assert(may_end(4, (struct rebuild_report){.has_scanned = 1}));
		rebuilding_pool.local_job[75] = 0;
	}
	rebuilding_pool.local_operation = REBUILD;
	return keeps;
}

static bool has_met_null;

static void
receive_announcement(void)
{
	has_met_null = *(uint32_t *)rpt_lookup(rebuilding_pool.uuid, UINT32_MAX, 4, 1) == 0;
}

static void
prepare_task(void)
{
	rebuilding_pool.local_job[0] = 1;
}

bool
meets_unprepared_task(void)
{
	rebuilding_pool.local_version = 4;
	rebuilding_pool.local_job[0]  = 0;
	run_threads(receive_announcement, prepare_task);
	return has_met_null;
}

/* Its wrapper has work only in sequences, which tests/upstream/map_model has. */
static void
end_reclaim(void)
{
	struct task task = {.uuid = {7}, .operation = RECLAIM};

	assert(rebuild_notify_ras_end(task.uuid, 4, "Reclaim", 3) == 3);
}

static bool
announces_end(uint32_t later_version, bool sends_map)
{
	rebuilding_pool.all_have_ended = false;
	return ends_orphan(0, later_version, sends_map) && rebuilding_pool.all_have_ended;
}

bool
continues_outdated_rebuild(void)
{
	assert(report(5, 0) == 0 && report(4, 1) == 0 && ends_own_task());
	assert(!ends_orphan(1, 0, false)); /* an uncorrected leader may resume it */
	end_reclaim();
	return report(4, 0) != STALE || !ends_orphan(1, 5, false) || !announces_end(0, false) ||
	       !announces_end(0, true) || !announces_end(5, false);
}
