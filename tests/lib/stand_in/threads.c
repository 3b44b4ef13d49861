/* Two user-level threads in the stand-in's library, and an open and a lookup that yield. */
#include <ucontext.h>

#include "stand_in.h"

#define THREADS 2

static ucontext_t scheduler, threads[THREADS];
static int        current;
static bool       has_slept;

int
dss_sleep(uint64_t ms)
{
	has_slept = true;
	return swapcontext(&threads[current], &scheduler);
}

void
run_threads(void (*first)(void), void (*second)(void))
{
	static char stacks[THREADS][1 << 16];
	bool        runs[THREADS] = {true, true};

	for (int i = 0; i < THREADS; i++) {
		(void)getcontext(&threads[i]);
		threads[i].uc_stack = (stack_t){.ss_sp = stacks[i], .ss_size = sizeof(stacks[i])};
		threads[i].uc_link  = &scheduler;
		makecontext(&threads[i], i == 0 ? first : second, 0);
	}
	for (current = 0; runs[0] || runs[1]; current = (current + 1) % THREADS) {
		has_slept = false;
		if (runs[current])
			(void)swapcontext(&scheduler, &threads[current]);
		runs[current] = has_slept;
	}
}

/* Returns how many other opens were running at its start. */
int
ds_cont_tgt_open(void *pool, const unsigned char *handle, unsigned *n_opens, uint64_t flags,
		 uint64_t capabilities, uint32_t map_version)
{
	unsigned others = (*n_opens)++;

	(void)dss_sleep(1);
	--*n_opens;
	return (int)others;
}

/* Takes longer than an open, and misses the handle at its first call. */
int
ds_cont_find_hdl(void *pool, const unsigned char *handle, unsigned *n_calls)
{
	(void)dss_sleep(1);
	(void)dss_sleep(1);
	return (*n_calls)++ == 0 ? -1005 : 0;
}
