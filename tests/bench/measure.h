/* The clocks of the benchmarks, and the order of their samples. */
#pragma once

#include <time.h>

static inline double
clock_s(clockid_t clock)
{
	struct timespec t = {0};

	(void)clock_gettime(clock, &t);
	return (double)t.tv_sec + ((double)t.tv_nsec / 1e9);
}

#define now_s()  clock_s(CLOCK_MONOTONIC)
#define now_ms() (now_s() * 1e3)

/* For qsort(). */
static inline int
compare_doubles(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}
