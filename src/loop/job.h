/*
 * Slow blocking jobs: anything that waits for a device, a mount or another program. Each runs on a
 * thread of its own, so it cannot delay the short work of loop_work_submit() or the raft log, which
 * share four threads.
 */
#pragma once

#include "loop/loop.h"

/* Jobs with the same work function that run at once. More of them wait, in order. */
#define LOOP_JOBS_PER_KIND 16

/*
 * Runs work(arg) on a new thread, then done(arg) on the loop. Call it on the loop's thread.
 * Returns 0, or a negative errno when neither function will run. loop_free() waits for all jobs.
 */
int loop_job_submit(struct loop *l, loop_fn work, loop_fn done, void *arg);

/* Whether a job is running or waiting. */
bool loop_has_jobs(const struct loop *l);
/* The same for jobs and for the work of loop_work_submit(). */
bool loop_has_work(const struct loop *l);

/*
 * Runs the loop until all jobs and all work of loop_work_submit() have completed, including what
 * their callbacks submit. Call it outside loop_run(), before freeing what those callbacks use.
 */
void loop_drain(struct loop *l);
