/*
 * Preloaded into upstream's engine, so that its threads wait when they have nothing to run.
 * The engine assumes a core for each thread and spins for seconds after every request.
 * Its scheduler asks for the total size of a pool only when nothing can run.
 * During a rebuild, tasks also wait by yielding. That shows as a series of very short cycles.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>
#include <unistd.h>

#define WAIT_US        4000
#define SHORT_CYCLE_US 40
#define SHORT_CYCLES   20
#define SPIN_WAIT_US   2000

/* From Argobots, hwloc and CaRT, whose headers an installation may lack. */
int ABT_self_get_last_pool(void **pool);
int ABT_thread_create(void *pool, void (*function)(void *), void *arg, void *attr, void **thread);
int ABT_thread_free(void **thread);
int ABT_thread_yield(void);
int ABT_thread_attr_create(void **attr);
int ABT_thread_attr_free(void **attr);
int ABT_cond_wait(void *cond, void *mutex);
int ABT_pool_get_total_size(void *pool, size_t *size);
int crt_progress(void *context, int64_t timeout_us);
int swim_progress(void *context, int64_t timeout_us);
int hwloc_set_cpubind(void *topology, const void *set, int flags);

/* The shell of a wrapper script loads this library too, and has no Argobots. */
#pragma weak ABT_self_get_last_pool
#pragma weak ABT_thread_create
#pragma weak ABT_thread_free
#pragma weak ABT_thread_yield
#pragma weak ABT_thread_attr_create
#pragma weak ABT_thread_attr_free

static _Thread_local bool idle;

int
ABT_pool_get_total_size(void *pool, size_t *size)
{
	static _Thread_local int (*next)(void *, size_t *);

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "ABT_pool_get_total_size");
	if (idle) /* This thread does not poll the network. */
		usleep(WAIT_US);
	idle = true;
	return next(pool, size);
}

static int64_t
now_us(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (now.tv_sec * 1000000) + (now.tv_nsec / 1000);
}

int
crt_progress(void *context, int64_t timeout_us)
{
	static _Thread_local int (*next)(void *, int64_t);
	static _Thread_local int64_t  returned_us;
	static _Thread_local unsigned short_cycles;
	int                           rc;

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "crt_progress");
	if (idle && timeout_us == 0)
		timeout_us = WAIT_US;
	short_cycles = now_us() - returned_us < SHORT_CYCLE_US ? short_cycles + 1 : 0;
	if (short_cycles >= SHORT_CYCLES && timeout_us == 0)
		timeout_us = SPIN_WAIT_US;
	if (timeout_us != 0)
		short_cycles = 0;
	idle        = false;
	rc          = next(context, timeout_us);
	returned_us = now_us();
	return rc;
}

/* Shortly before each of its events, it spins for the whole timeout. Its caller waits afterwards. */
int
swim_progress(void *context, int64_t timeout_us)
{
	static _Thread_local int (*next)(void *, int64_t);

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "swim_progress");
	return next(context, timeout_us > 0 ? 1 : timeout_us);
}

static void
nap(void *waiting)
{
	while (*(bool *)waiting) {
		usleep(WAIT_US);
		ABT_thread_yield();
	}
}

/* The main thread has Argobots' own scheduler, which spins while the engine starts. */
int
ABT_cond_wait(void *cond, void *mutex)
{
	static _Thread_local int (*next)(void *, void *);
	bool  waiting = true;
	void *pool;
	void *attr;
	void *napper;

	if (next == NULL)
		*(void **)&next = dlsym(RTLD_NEXT, "ABT_cond_wait");
	if (gettid() != getpid() || ABT_self_get_last_pool(&pool) != 0 ||
	    ABT_thread_attr_create(&attr) != 0)
		return next(cond, mutex);

	bool napping = ABT_thread_create(pool, nap, &waiting, attr, &napper) == 0;
	int  rc      = next(cond, mutex);

	waiting = false;
	if (napping)
		ABT_thread_free(&napper);
	ABT_thread_attr_free(&attr);
	return rc;
}

/* All engines of a test would bind their busiest thread to the same core. */
int
hwloc_set_cpubind(void *topology, const void *set, int flags)
{
	(void)topology;
	(void)set;
	(void)flags;
	return 0;
}
