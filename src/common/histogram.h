/* A histogram of durations with fixed buckets from 0.25 ms to 1 min. Zeroed memory is empty. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define HISTOGRAM_BUCKETS 16

struct histogram {
	uint64_t buckets[HISTOGRAM_BUCKETS]; /* not cumulative; longer durations are in none */
	uint64_t count;
	uint64_t sum_ns;
};

/* The inclusive upper bound of a bucket. */
uint64_t histogram_bound_ns(size_t bucket);
void     histogram_add(struct histogram *h, uint64_t duration_ns);
/* A monotonic clock for such durations. Any thread. */
uint64_t histogram_clock_ns(void);
