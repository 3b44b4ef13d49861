/* A thread for each device. Hosts have a few dozen, and the threads mostly sleep. */
#include "parallel.h"

#include <pthread.h>
#include <stdlib.h>

#include "pbin/progress.h"

struct work {
	const char     *what;
	dev_parallel_fn fn;
	void           *arg;
	size_t          n;
	size_t          n_done;
	pthread_mutex_t lock; /* of n_done, and of the order of the reports */
};

struct worker {
	struct work *work;
	size_t       index;
	pthread_t    thread;
	bool         has_thread;
};

static void
report(const struct work *w)
{
	pbin_progress("%s, %zu of %zu devices done", w->what, w->n_done, w->n);
}

static void
run_one(struct work *w, size_t index)
{
	w->fn(index, w->arg);
	(void)pthread_mutex_lock(&w->lock);
	w->n_done++;
	report(w);
	(void)pthread_mutex_unlock(&w->lock);
}

static void *
run_worker(void *arg)
{
	const struct worker *worker = arg;

	run_one(worker->work, worker->index);
	return NULL;
}

void
dev_parallel(const char *what, size_t n, dev_parallel_fn fn, void *arg)
{
	struct work w = {
	    .what = what, .fn = fn, .arg = arg, .n = n, .lock = PTHREAD_MUTEX_INITIALIZER};
	_cleanup_(freep) struct worker *workers = n > 1 ? calloc(n, sizeof(*workers)) : NULL;

	if (n > 0)
		report(&w);
	for (size_t i = 0; workers != NULL && i < n; i++) {
		workers[i] = (struct worker){.work = &w, .index = i};
		workers[i].has_thread =
		    pthread_create(&workers[i].thread, NULL, run_worker, &workers[i]) == 0;
	}
	for (size_t i = 0; i < n; i++) {
		if (workers != NULL && workers[i].has_thread)
			(void)pthread_join(workers[i].thread, NULL); /* ours, and joined once */
		else
			run_one(&w, i);
	}
}
