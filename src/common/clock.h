/* Readings of the system's clocks, for code that has no loop or must not use its cached time. */
#pragma once

#include <stdint.h>
#include <time.h>

static inline uint64_t
clock_ns(clockid_t clock)
{
	struct timespec t = {0};

	(void)clock_gettime(clock, &t); /* fails only for a clock that does not exist */
	return ((uint64_t)t.tv_sec * 1000000000) + (uint64_t)t.tv_nsec;
}

static inline uint64_t
clock_ms(clockid_t clock)
{
	return clock_ns(clock) / 1000000;
}
