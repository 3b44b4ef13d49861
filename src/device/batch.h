/*
 * The drives of one request. A batch opens each drive once, works on all together, and closes all
 * together. Each drive has its own result, and one that has failed takes no further step.
 */
#pragma once

#include "session.h"

struct dev_job {
	const struct dev_drive *drive;
	struct dev_session      session;
	int                     err; /* a negative errno; the fault is set unless it is -ENOMEM */
	struct fault            fault;
};

/* Starts zeroed. */
struct dev_batch {
	const struct dev_env *env;
	struct dev_job       *jobs; /* one for each drive, in their order */
	size_t                n;
};

/* Returns 0, or a negative errno with the job's fault. `index` is the job's. */
typedef int (*dev_step_fn)(const struct dev_batch *b, size_t index, void *arg);

/* Borrows the drives, which must all differ. -ENOMEM. */
int dev_batch_init(struct dev_batch *b, const struct dev_env *env, const dev_drives *drives);
/*
 * Opens the sessions. Claim drives before this: a claim looks at SPDK's lock file, and closing that
 * file would release the lock of this process.
 */
void dev_batch_open(struct dev_batch *b, enum dev_access access);
/* Runs a step for each job on a thread of its own. `what` is as for dev_parallel(). */
void dev_batch_run(struct dev_batch *b, const char *what, dev_step_fn step, void *arg);
/* Closes the sessions, and returns when all drives have shut down. */
void dev_batch_fini(struct dev_batch *b);
