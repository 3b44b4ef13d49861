/* User-level threads and a clock for librebuild.so. Threads switch only where they sleep. */
#include <ucontext.h>

#include "model.h"

#define THREADS_MAX 4

static struct thread {
	ucontext_t context;
	void (*function)(void *);
	void    *arg;
	uint64_t due_s;
} threads[THREADS_MAX], *current;

static char       stacks[THREADS_MAX][256 << 10];
static ucontext_t scheduler;
static uint64_t   now_s = 1000;

int
clock_gettime(clockid_t clock, struct timespec *ret)
{
	*ret = (struct timespec){.tv_sec = (time_t)now_s};
	return 0;
}

uint64_t
d_hlc_get(void)
{
	return now_s;
}

static void
run_thread(void)
{
	current->function(current->arg);
	current->function = NULL;
}

int
dss_ult_create(void (*function)(void *), void *arg, int type, int index, size_t size,
	       ABT_thread *ret)
{
	struct thread *t = threads;

	if (type == DSS_XS_SYS) { /* a discard, for which writes and copies wait */
		function(arg);
		return 0;
	}
	while (t->function != NULL)
		D_ASSERT(++t < threads + THREADS_MAX);
	getcontext(&t->context);
	t->context.uc_stack = (stack_t){.ss_sp = stacks[t - threads], .ss_size = sizeof(stacks[0])};
	t->context.uc_link  = &scheduler;
	makecontext(&t->context, run_thread, 0);
	t->function = function;
	t->arg      = arg;
	t->due_s    = now_s;
	return 0;
}

int
dss_sleep(uint64_t ms)
{
	static uint64_t slept_ms;

	if (current == NULL) { /* an event waits */
		for (slept_ms += ms; slept_ms >= 1000; slept_ms -= 1000)
			pass_a_second(false);
		return 0;
	}
	current->due_s = now_s + (ms / 1000);
	return swapcontext(&current->context, &scheduler);
}

void
pass_a_second(bool lets_rebuild_end)
{
	int waiting = self;

	advance_engines(lets_rebuild_end);
	become(LEADER);
	now_s++;
	for (current = threads; current < threads + THREADS_MAX; current++)
		if (current->function != NULL && current->due_s <= now_s)
			swapcontext(&scheduler, &current->context);
	current = NULL;
	become(waiting);
}

void
drop_threads(void)
{
	memset(threads, 0, sizeof(threads));
}

bool
has_threads(void)
{
	return threads[0].function != NULL; /* the one that serves the queue outlives the others */
}

struct sched_request *
sched_req_get(struct sched_req_attr *attr, ABT_thread thread)
{
	return (struct sched_request *)current;
}

void
sched_req_sleep(struct sched_request *request, uint32_t ms)
{
	dss_sleep(ms);
}
