/* Runs a loop until a condition holds; a deadline makes a hang a failure. */
#pragma once

#include <stdint.h>
#include <time.h>

#include "loop/loop.h"

#define RUN_DEADLINE_MS 60000

static inline uint64_t
real_ms(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_BOOTTIME, &ts); /* real also with idle_clock.h */
	return ((uint64_t)ts.tv_sec * 1000) + ((uint64_t)ts.tv_nsec / 1000000);
}

#define run_until(l, cond)                                                                         \
	do {                                                                                       \
		uint64_t _end = real_ms() + RUN_DEADLINE_MS;                                       \
		while (!(cond)) {                                                                  \
			if (real_ms() >= _end)                                                     \
				fail_msg("waited in vain for %s", #cond);                          \
			(void)loop_run_once((l), true);                                            \
		}                                                                                  \
	} while (0)
