/*
 * Preloaded after idle.so, whose threads notice another thread's work only at the end of their wait.
 * An engine with a core for each thread notices it at once, and this library comes close to that for
 * the time of a burst: a thread is woken when it gets work, and the one that gave it looks often
 * for the result. It exposes a race at the end of a rebuild, so only cases without one may load it.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/param.h>
#include <time.h>

#define THREADS_MAX 64
#define BURST_US    50000
#define LOOK_US     150

#define NEXT(function)                                                                             \
	static _Thread_local __typeof__(function) *next;                                           \
	if (next == NULL)                                                                          \
	*(void **)&next = dlsym(RTLD_NEXT, #function)

int ABT_pool_get_total_size(void *pool, size_t *size);
int ABT_thread_create(void *pool, void (*function)(void *), void *arg, void *attr, void **thread);
int ABT_task_create(void *pool, void (*function)(void *), void *arg, void **task);
int crt_progress(void *context, int64_t timeout_us);

struct thread {
	void *_Atomic pool;
	sem_t           work;
	_Atomic int64_t got_us;
	int64_t         gave_us;
};

static struct thread                threads[THREADS_MAX];
static _Atomic int                  n_threads;
static _Thread_local struct thread *self;

static int64_t
now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (now.tv_sec * 1000000) + (now.tv_nsec / 1000);
}

/* Each scheduler asks this about its own pool. */
int
ABT_pool_get_total_size(void *pool, size_t *size)
{
	NEXT(ABT_pool_get_total_size);

	if (self == NULL && n_threads < THREADS_MAX) {
		self = &threads[n_threads++];
		sem_init(&self->work, 0, 0);
		self->pool = pool;
	}
	return next(pool, size);
}

static int
wake(const void *pool, int rc)
{
	for (struct thread *t = threads; self != NULL && t < threads + n_threads; t++)
		if (t != self && t->pool == pool) {
			t->got_us = self->gave_us = now_us();
			sem_post(&t->work);
		}
	return rc;
}

int
ABT_thread_create(void *pool, void (*function)(void *), void *arg, void *attr, void **thread)
{
	NEXT(ABT_thread_create);

	return wake(pool, next(pool, function, arg, attr, thread));
}

int
ABT_task_create(void *pool, void (*function)(void *), void *arg, void **task)
{
	NEXT(ABT_task_create);

	return wake(pool, next(pool, function, arg, task));
}

/* Nothing but the network ends the engine's own wait, so a burst does without it. */
int
crt_progress(void *context, int64_t timeout_us)
{
	int64_t end_us = now_us();
	NEXT(crt_progress);

	if (self == NULL || timeout_us <= 0)
		return next(context, timeout_us);
	if (end_us - self->gave_us < BURST_US)
		end_us += LOOK_US;
	else if (end_us - self->got_us < BURST_US) /* its work may wait for a drive */
		end_us += MIN(LOOK_US + ((end_us - self->got_us) / 2), timeout_us);
	else
		return next(context, timeout_us);
	sem_clockwait(&self->work, CLOCK_MONOTONIC,
		      &(struct timespec){end_us / 1000000, end_us % 1000000 * 1000});
	return next(context, 0);
}
