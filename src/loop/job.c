/*
 * Slow jobs on threads of their own. The loop keeps running and waiting jobs in one list, in the
 * order of submission. Only the loop's thread touches the list.
 */
#include "loop/job.h"

#include "common/thread_guard.h"
#include "loop/loop_private.h"

struct loop_job {
	uv_async_t       finished; /* also keeps the loop alive */
	struct loop     *loop;
	struct loop_job *next;
	pthread_t        thread;
	bool             started;
	bool             has_thread;
	bool             is_short;
	uv_work_t        fallback; /* used when no thread can be created */
	loop_fn          work;
	loop_fn          done;
	void            *arg;
};

static void *
run_on_thread(void *arg)
{
	struct loop_job *job = arg;

	thread_guard();
	job->work(job->arg);
	(void)uv_async_send(&job->finished); /* open until this thread is joined */
	return NULL;
}

static void
run_on_pool(uv_work_t *req)
{
	struct loop_job *job = container_of(req, struct loop_job, fallback);

	job->work(job->arg);
}

static void
pool_finished(uv_work_t *req, int status)
{
	struct loop_job *job = container_of(req, struct loop_job, fallback);

	(void)uv_async_send(&job->finished); /* still open */
}

static void
start(struct loop_job *job)
{
	job->started    = true;
	job->has_thread = pthread_create(&job->thread, NULL, run_on_thread, job) == 0;
	if (!job->has_thread) /* queueing fails only without a work function */
		(void)uv_queue_work(&job->loop->uv, &job->fallback, run_on_pool, pool_finished);
}

static void
closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void
finish(uv_async_t *async)
{
	struct loop_job  *job  = async->data;
	struct loop_job **link = &job->loop->jobs;

	if (job->has_thread)
		(void)pthread_join(job->thread, NULL); /* it is about to return */
	while (*link != job)
		link = &(*link)->next;
	*link = job->next;
	for (struct loop_job *next = job->next; next != NULL; next = next->next) {
		if (!next->started && next->work == job->work) {
			start(next);
			break;
		}
	}
	job->done(job->arg);
	uv_close((uv_handle_t *)async, closed);
}

static int
submit(struct loop *l, loop_fn work, loop_fn done, void *arg, bool is_short)
{
	struct loop_job  *job   = malloc(sizeof(*job));
	struct loop_job **link  = &l->jobs;
	unsigned          ahead = 0;
	int               r;

	if (job == NULL)
		return -ENOMEM;
	*job = (struct loop_job){
	    .loop = l, .is_short = is_short, .work = work, .done = done, .arg = arg};
	r = uv_async_init(&l->uv, &job->finished, finish);
	if (r < 0) {
		free(job);
		return r;
	}
	job->finished.data = job;
	for (; *link != NULL; link = &(*link)->next)
		ahead += (*link)->work == work;
	*link = job;
	if (ahead < LOOP_JOBS_PER_KIND)
		start(job);
	return 0;
}

int
loop_job_submit(struct loop *l, loop_fn work, loop_fn done, void *arg)
{
	return submit(l, work, done, arg, false);
}

int
loop_work_on_own_thread(struct loop *l, loop_fn work, loop_fn done, void *arg)
{
	return submit(l, work, done, arg, true);
}

bool
loop_has_jobs(const struct loop *l)
{
	for (const struct loop_job *job = l->jobs; job != NULL; job = job->next)
		if (!job->is_short)
			return true;
	return false;
}

bool
loop_has_work(const struct loop *l)
{
	return l->jobs != NULL || l->n_work > 0;
}

void
loop_drain(struct loop *l)
{
	while (loop_has_work(l))
		(void)loop_run_once(l, true);
}
