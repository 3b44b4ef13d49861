#include "common/clock.h"
#include "common/histogram.h"

#include <time.h>

uint64_t
histogram_bound_ns(size_t bucket)
{
	static const uint32_t bounds_us[HISTOGRAM_BUCKETS] = {
	    250,    500,    1000,   2500,    5000,    10000,   25000,    50000,
	    100000, 250000, 500000, 1000000, 2500000, 5000000, 15000000, 60000000,
	};

	return (uint64_t)bounds_us[bucket] * 1000;
}

void
histogram_add(struct histogram *h, uint64_t duration_ns)
{
	size_t i = 0;

	while (i < HISTOGRAM_BUCKETS && duration_ns > histogram_bound_ns(i))
		i++;
	if (i < HISTOGRAM_BUCKETS)
		h->buckets[i]++;
	h->count++;
	h->sum_ns += duration_ns;
}

uint64_t
histogram_clock_ns(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}
