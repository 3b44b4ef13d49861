/* A task stays at the head of the list while it runs, so an empty list means an idle thread. */
#include "common/io_queue.h"

#include <pthread.h>
#include <stdalign.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/queue.h>
#include <time.h>

#include "common/thread_guard.h"
#include "common/util.h"

#define NS_PER_S 1000000000L

struct task {
	STAILQ_ENTRY(task) link;
	io_task_fn fn;
	size_t     size;
	alignas(max_align_t) char data[];
};

struct io_queue {
	pthread_t       thread;
	pthread_mutex_t lock;
	pthread_cond_t  changed;
	STAILQ_HEAD(, task) tasks;
	size_t bytes;
	int    result;
	enum { OPEN, JOINED, DETACHED } state;
	bool is_interruptible;
};

static atomic_size_t n_tasks; /* of the queues that are not interruptible */

static void
destroy(struct io_queue *q)
{
	pthread_cond_destroy(&q->changed);
	pthread_mutex_destroy(&q->lock);
	free(q);
}

/* NULL: the queue was freed, and nothing is left. */
static struct task *
await_task(struct io_queue *q)
{
	struct task *t;

	pthread_mutex_lock(&q->lock);
	while (STAILQ_EMPTY(&q->tasks) && q->state == OPEN)
		pthread_cond_wait(&q->changed, &q->lock);
	t = STAILQ_FIRST(&q->tasks);
	pthread_mutex_unlock(&q->lock);
	return t;
}

static void *
serve(void *arg)
{
	struct io_queue *q = arg;

	thread_guard();
	for (struct task *t; (t = await_task(q)) != NULL;) {
		int r = t->fn(t->data);

		pthread_mutex_lock(&q->lock);
		STAILQ_REMOVE_HEAD(&q->tasks, link);
		q->bytes -= t->size;
		q->result = r;
		n_tasks -= !q->is_interruptible;
		free(t);
		pthread_mutex_unlock(&q->lock);
		pthread_cond_broadcast(&q->changed);
	}
	if (q->state == DETACHED)
		destroy(q);
	return NULL;
}

int
io_queue_new(struct io_queue **ret)
{
	struct io_queue *q = calloc(1, sizeof(*q));

	if (q == NULL)
		return -ENOMEM;
	STAILQ_INIT(&q->tasks);
	pthread_mutex_init(&q->lock, NULL);
	pthread_cond_init(&q->changed, NULL);
	if (thread_start(&q->thread, serve, q) < 0) {
		destroy(q);
		return -ENOMEM;
	}
	*ret = q;
	return 0;
}

void
io_queue_set_interruptible(struct io_queue *q)
{
	q->is_interruptible = true;
}

bool
io_queues_are_busy(void)
{
	return n_tasks > 0;
}

struct io_queue *
io_queue_free(struct io_queue *q)
{
	bool is_idle;

	if (q == NULL)
		return NULL;
	pthread_mutex_lock(&q->lock);
	is_idle  = STAILQ_EMPTY(&q->tasks);
	q->state = is_idle ? JOINED : DETACHED;
	if (!is_idle)
		(void)pthread_detach(q->thread); /* it is joinable */
	pthread_cond_broadcast(&q->changed);
	pthread_mutex_unlock(&q->lock);
	if (is_idle) {
		(void)pthread_join(q->thread, NULL);
		destroy(q);
	}
	return NULL;
}

static struct timespec
deadline_after(unsigned ms)
{
	struct timespec t = {0};

	(void)clock_gettime(CLOCK_MONOTONIC, &t); /* the clock exists */
	t.tv_nsec += (long)(ms % 1000) * 1000000;
	t.tv_sec += (ms / 1000) + (t.tv_nsec / NS_PER_S);
	t.tv_nsec %= NS_PER_S;
	return t;
}

int
io_queue_wait(struct io_queue *q, unsigned wait_ms)
{
	struct timespec end = deadline_after(wait_ms);
	int             r   = wait_ms > 0 ? 0 : ETIMEDOUT;

	pthread_mutex_lock(&q->lock);
	while (r == 0 && !STAILQ_EMPTY(&q->tasks))
		r = pthread_cond_clockwait(&q->changed, &q->lock, CLOCK_MONOTONIC, &end);
	r = STAILQ_EMPTY(&q->tasks) ? q->result : -EINPROGRESS;
	pthread_mutex_unlock(&q->lock);
	return r;
}

int
io_queue_run(struct io_queue *q, io_task_fn fn, const void *data, size_t size, unsigned wait_ms)
{
	struct task *t = malloc(sizeof(*t) + size);
	bool         is_first;

	if (t == NULL)
		return -ENOMEM;
	t->fn   = fn;
	t->size = sizeof(*t) + size;
	memcpy(t->data, data, size);
	pthread_mutex_lock(&q->lock);
	is_first = STAILQ_EMPTY(&q->tasks);
	if (q->bytes >= IO_QUEUE_MAX_BYTES) {
		pthread_mutex_unlock(&q->lock);
		free(t);
		return -ENOBUFS;
	}
	q->bytes += t->size;
	n_tasks += !q->is_interruptible;
	STAILQ_INSERT_TAIL(&q->tasks, t, link);
	pthread_mutex_unlock(&q->lock);
	pthread_cond_broadcast(&q->changed);
	return is_first ? io_queue_wait(q, wait_ms) : -EINPROGRESS;
}

int
io_queue_run_once(io_task_fn fn, const void *data, size_t size, unsigned wait_ms)
{
	struct io_queue *q = NULL;
	int              r = io_queue_new(&q) ?: io_queue_run(q, fn, data, size, wait_ms);

	(void)io_queue_free(q);
	return r;
}
