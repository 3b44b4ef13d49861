/* Hands running engines to the program that replaces this one by exec(). */
#pragma once

#include "common/str.h"
#include "handover/handover.pb-c.h"
#include "harness/harness.h"

/* The inherited descriptor of har_harness_memory_fd(). Only a crash passes it on. */
#define HAR_FD_MEMORY "engines.memory"

/* One instance as a message. It points into itself and into the instance. */
struct har_saved {
	Handover__Engine    engine;
	Handover__Process   process;
	Srv__NotifyReadyReq ready;
	struct strbuf       superblock;
};

#define HAR_ACTIVITY_REQUEST "working on a request" /* and nothing else */

/* What the instance is in the middle of, such as "joining"; NULL when it can be handed over. */
const char *har_instance_activity(const struct har_instance *i);
/*
 * *ret is valid until the loop runs again; release it with har_saved_fini(), also on failure. An
 * engine that is not ready, retrying its join or awaiting a format is saved as stopped.
 */
int  har_instance_save(const struct har_instance *i, struct har_saved *ret);
void har_saved_fini(struct har_saved *saved);
/*
 * Adapts what har_instance_save() returned to a crash at any moment. Only a ready engine is taken
 * over. One that is on its way starts again.
 */
void har_saved_for_crash(const struct har_instance *i, struct har_saved *saved);
/* The shared memory that holds the engines' pids and their output that was not logged yet. */
int har_harness_memory_fd(const struct har_harness *h);
/* Lets inherited engines print more before they block, for a program that is not reading yet. */
void har_enlarge_inherited_pipes(void);
/* Offers the output pipes of all engines to inherit_exec(), and takes that back. */
int  har_harness_offer_pipes(const struct har_harness *h);
void har_harness_withdraw_pipes(const struct har_harness *h);

/*
 * Restores a new instance, in place of har_harness_start(). Calls no callback and no watch. The
 * exit of a process that ended meanwhile is reported when the loop runs. The owner sends the join of
 * an instance that is joining. A process that a crash left and that is not taken over is killed.
 */
int har_instance_restore(struct har_instance *i, const Handover__Engine *saved, struct fault *f);
/* After all instances were restored. */
void har_harness_resume(struct har_harness *h);
/* Once callbacks may run: begins the starts that a crash interrupted. */
void har_harness_repeat_starts(struct har_harness *h);

/* The result borrows from req. */
struct har_notify har_notify_from_request(const Srv__NotifyReadyReq *req);
