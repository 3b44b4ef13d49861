/*
 * A rebuild is right only for the map that it has scanned, and the engine refuses all writes while the
 * map is newer. Yet it restarts a rebuild only if a whole rank fails or returns. Here, each change
 * fails it with an error after which the engine cleans up and repeats it. All runs on the first thread.
 */
#include <dlfcn.h>
#include <link.h>

#include "corrections/pool_map_private.h"

#define ANY     UINT32_MAX
#define TO_ALL  2    /* CRT_IV_SYNC_LAZY */
#define WAIT_MS 6000 /* the engines and the leader each look every two seconds */

static PER_TARGET LIST_HEAD(, claim) waiting; /* the pools of discards */

static struct status *(*find_running)(void *uuid, uint32_t version, uint32_t generation);
static struct job *(*find_job)(void *uuid, uint32_t operation, uint32_t version, uint32_t gen);
static void (*put_running)(struct status *running), (*put_job)(struct job *job);
static void (*query_local)(void *uuid, uint32_t operation, uint32_t *ret_version, void *, void *);
static void (*abort_local)(void *uuid, uint32_t version, uint32_t generation, uint64_t term);
static char *discard_handler;
static const ElfW(Sym) * discard_symbol;

/* Of the task on which this engine works, or 0. */
static uint32_t
local_version(void *uuid, uint32_t operation)
{
	uint32_t version = 0;

	query_local(uuid, operation, &version, NULL, NULL);
	return version;
}

struct status *
led_task(void *uuid)
{
	struct status *running = find_running(uuid, ANY, ANY);

	if (running != NULL)
		put_running(running); /* the task has a reference too */
	return running;
}

/* The engine ends a former leader's reclaim only after the scan, which waits for that leader. */
static void
release_job(struct report *r, uint32_t operation)
{
	struct job *job = find_job(r->uuid, operation, r->version, r->generation);

	if (job == NULL)
		return;
	if (job->term != r->term || job->condition == 0 || (job->layout | job->flags) > 0xff)
		correction_revoke(&report_import);
	else if (operation == REBUILD) /* this engine has missed its end */
		job->flags |= JOB_HAS_ENDED;
	else if (job->settled < r->version)
		job->flags |= JOB_HAS_SCANNED;
	else if ((r->flags & HAS_SCANNED) == 0)
		job->flags &= ~JOB_HAS_SCANNED;
	put_job(job);
}

/* Each engine reports to the leader every two seconds, and the leader to all. */
static int
send_report(void *channel, struct report *r, word shortcut, word mode, word repeats, word r6)
{
	__typeof__(send_report) *send   = report_import.original;
	bool                     is_end = (r->flags & HAS_ENDED) == HAS_ENDED;
	void                    *map    = r->rank == r->leader ? map_of(r->uuid) : NULL;

	if (is_claimed(LIST_FIRST(&waiting), r->uuid))
		r->error = r->error ?: STALE;
	if (r->rank != r->leader && r->version < local_version(r->uuid, ANY)) /* the latest task */
		release_job(r, REBUILD);
	for (uint32_t op = RECLAIM; op <= FAIL_RECLAIM && corrects(DEFECT_ORPHANED_RECLAIM); op++)
		if ((r->flags & IS_FOR_ALL) == 0)
			release_job(r, op);
	if (map == NULL || r->version >= pool_map.get_version(map) ||
	    r->version != local_version(r->uuid, REBUILD) ||
	    (led_task(r->uuid) != NULL && led_task(r->uuid)->state == COMPLETED))
		return send(channel, r, shortcut, mode, repeats, r6); /* no outdated rebuild */
	r->flags = 0;
	r->error = r->error ?: STALE;
	(void)send(channel, r, 0, 0, false, r6); /* to itself; a stopped rebuild keeps its error */
	if (!is_end && led_task(r->uuid) != NULL && led_task(r->uuid)->version == r->version)
		return 0; /* the leader announces that end itself, once all engines have begun */
	r->flags = HAS_ENDED; /* nobody else would end that of a former leader */
	return send(channel, r, 0, TO_ALL, true, r6); /* an engine refuses until it has the map */
}

/* Only an announcement names a generation and no operation. It would follow the null pointer. */
static struct job *
find_prepared(void *uuid, uint32_t op, word version, uint32_t gen, word r5, word r6)
{
	for (int ms = 0; ms < 60000; ms += 100) { /* the sender's default timeout */
		struct job *job =
		    ORIGINAL(job_import, find_prepared)(uuid, op, version, gen, r5, r6);

		if (job == NULL || op != ANY || gen == ANY || job->pool != 0)
			return job;
		put_job(job);
		(void)sleep_ms(100);
	}
	return NULL;
}

/*
 * Before it adds targets, the leader has them emptied. An engine that works on a task refuses, and the
 * leader does not notice, so deleted data would return. For this change, the restart comes first.
 */
static int
find_pool(void *uuid, void *ret, word r3, word r4, word r5, word r6)
{
	struct claim self = {uuid};

	if ((size_t)((char *)__builtin_return_address(0) - discard_handler) <
	    discard_symbol->st_size) {
		LIST_INSERT_HEAD(&waiting, &self, link);
		for (int ms = 0; ms < WAIT_MS && local_version(uuid, ANY) != 0; ms += 100)
			(void)sleep_ms(100);
		LIST_REMOVE(&self, link);
		/* A rank that went back has left the pool's group, and never hears of the end. */
		if (local_version(uuid, ANY) != 0 && led_task(uuid) == NULL)
			abort_local(uuid, local_version(uuid, ANY), ANY, UINT64_MAX);
	}
	return ORIGINAL(discard_import, find_pool)(uuid, ret, r3, r4, r5, r6);
}

static bool
probe(void)
{
	(void)dladdr1(discard_handler, &(Dl_info){0}, (void **)&discard_symbol, RTLD_DL_SYMENT);
	return discard_symbol != NULL;
}

static const struct dependency dependencies[] = {
    {"rebuild_global_pool_tracker_lookup", (void *)&find_running},
    {"rgt_put", (void *)&put_running},
    {"rpt_lookup", (void *)&find_job},
    {"rpt_put", (void *)&put_job},
    {"ds_rebuild_running_query", (void *)&query_local},
    {"ds_rebuild_abort", (void *)&abort_local},
    {"ds_pool_tgt_discard_handler", (void *)&discard_handler},
    {0}};

struct import report_import  = {"librebuild.so", "rebuild_iv_update", send_report, dependencies};
struct import discard_import = {"libpool.so", "ds_pool_lookup", find_pool, dependencies, probe};
struct import job_import     = {"librebuild.so", "rpt_lookup", find_prepared, dependencies};
