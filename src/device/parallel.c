/* A thread for each device. Hosts have a few dozen, and the threads mostly sleep. */
#include "parallel.h"

#include <pthread.h>
#include <stdlib.h>

#include "pbin/progress.h"

#define NAMES_MAX 4

struct worker {
	struct work *work;
	size_t       index;
	pthread_t    thread;
	bool         has_thread;
	bool         is_done;
};

struct work {
	const char          *what;
	dev_parallel_fn      fn;
	dev_parallel_name_fn name;
	void                *arg;
	struct worker       *workers; /* NULL without memory */
	size_t               n;
	size_t               n_done;
	pthread_mutex_t      lock; /* of n_done and is_done, and of the order of the reports */
};

static void
report(const struct work *w)
{
	_cleanup_(strbuf_fini) struct strbuf left = STRBUF_INIT;

	for (size_t i = 0; w->workers != NULL && w->n - w->n_done <= NAMES_MAX && i < w->n; i++) {
		if (!w->workers[i].is_done)
			strbuf_addf(&left, "%s %s", left.len == 0 ? ", waiting for" : "",
				    w->name(i, w->arg));
	}
	pbin_progress("%s, %zu of %zu devices done%s", w->what, w->n_done, w->n, strbuf_str(&left));
}

static void
run_one(struct work *w, size_t index)
{
	w->fn(index, w->arg);
	(void)pthread_mutex_lock(&w->lock);
	w->n_done++;
	if (w->workers != NULL)
		w->workers[index].is_done = true;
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
dev_parallel(const char *what, size_t n, dev_parallel_fn fn, dev_parallel_name_fn name, void *arg)
{
	_cleanup_(freep) struct worker *workers = n > 0 ? calloc(n, sizeof(*workers)) : NULL;

	struct work w = {.what    = what,
			 .fn      = fn,
			 .name    = name,
			 .arg     = arg,
			 .workers = workers,
			 .n       = n,
			 .lock    = PTHREAD_MUTEX_INITIALIZER};

	if (n > 0)
		report(&w);
	for (size_t i = 0; workers != NULL && n > 1 && i < n; i++) {
		workers[i].work  = &w; /* other threads read is_done already */
		workers[i].index = i;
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
