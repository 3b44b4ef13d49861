/*
 * Opens and closes the sessions of a request. Drives of the kernel are files. All others go to the
 * SPDK module in one call, which waits for them together.
 */
#include "batch.h"

#include <assert.h>

#include "claim.h"
#include "iommu.h"
#include "parallel.h"
#include "pbin/progress.h"

int
dev_batch_init(struct dev_batch *b, const struct dev_env *env, const dev_drives *drives)
{
	struct dev_job *jobs = calloc(MAX(drives->n, 1), sizeof(*jobs));

	if (jobs == NULL)
		return -ENOMEM;
	for (size_t i = 0; i < drives->n; i++)
		jobs[i] = (struct dev_job){.drive = &drives->v[i], .session = DEV_SESSION_INIT};
	*b = (struct dev_batch){.env = env, .jobs = jobs, .n = drives->n};
	return 0;
}

/* ---- opening ---- */

static bool
needs_spdk(const struct dev_batch *b, const struct dev_job *j)
{
	return j->drive->ctrl[0] == '\0' && dev_drive_is_reachable(b->env, j->drive);
}

static void
take_attachment(const struct dev_batch *b, const struct dev_user_ops *user,
		const struct dev_attachment *a)
{
	struct dev_job *j = container_of(a->fault, struct dev_job, fault);

	assert((a->err == 0) == (a->ctrl != NULL));
	j->err = a->err;
	if (a->err == 0)
		j->session = (struct dev_session){.fd = -EBADF, .user = user, .ctrl = a->ctrl};
	else if (a->err != -EBUSY) /* SPDK does not say why; a better cause replaces its fault */
		(void)dev_iommu_check(b->env, j->drive->kernel, NULL, &j->fault);
}

void
dev_batch_open(struct dev_batch *b, enum dev_access access)
{
	_cleanup_(freep) struct dev_attachment *wanted = calloc(MAX(b->n, 1), sizeof(*wanted));
	const struct dev_user_ops              *user   = NULL;
	size_t                                  n      = 0;

	for (struct dev_job *j = b->jobs; j < b->jobs + b->n; j++) {
		if (j->err < 0)
			continue;
		if (!needs_spdk(b, j)) {
			j->err = dev_session_open(b->env, j->drive, &j->session, &j->fault);
			continue;
		}
		j->err = wanted == NULL ? -ENOMEM : dev_user(b->env, &user, &j->fault);
		if (j->err < 0)
			continue;
		dev_spdk_lock_remove_stale(b->env, j->drive->text);
		wanted[n++] = (struct dev_attachment){.drive = j->drive, .fault = &j->fault};
	}
	if (n == 0)
		return;
	pbin_progress("waiting until %zu drive%s ready", n, n == 1 ? " is" : "s are");
	user->attach(wanted, n, access);
	for (size_t i = 0; i < n; i++)
		take_attachment(b, user, &wanted[i]);
}

/* ---- working ---- */

struct run {
	struct dev_batch *batch;
	dev_step_fn       step;
	void             *arg;
};

static void
run_step(size_t index, void *arg)
{
	const struct run *run = arg;
	struct dev_job   *j   = &run->batch->jobs[index];

	if (j->err == 0)
		j->err = run->step(run->batch, index, run->arg);
}

static const char *
name_step(size_t index, void *arg)
{
	return ((const struct run *)arg)->batch->jobs[index].drive->text;
}

void
dev_batch_run(struct dev_batch *b, const char *what, dev_step_fn step, void *arg)
{
	dev_parallel(what, b->n, run_step, name_step,
		     &(struct run){.batch = b, .step = step, .arg = arg});
}

/* ---- closing ---- */

void
dev_batch_fini(struct dev_batch *b)
{
	const struct dev_user_ops *user = NULL;
	size_t                     n    = 0;

	for (size_t i = 0; i < b->n; i++) {
		struct dev_session *s = &b->jobs[i].session;

		if (s->user != NULL) {
			user = s->user;
			n++;
		}
		dev_session_close(s);
	}
	if (user != NULL) {
		pbin_progress("waiting until %zu drive%s shut down", n, n == 1 ? " has" : "s have");
		user->await_detached();
	}
	free(b->jobs);
	*b = (struct dev_batch){0};
}
