/* Searches a VEC of structs that is sorted by their member `uint32_t rank`. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* The index of the rank's element, or else of the first one after it. */
#define rank_table_position(vec, wanted)                                                           \
	rank_table_position_raw((vec)->v, (vec)->n, sizeof(*(vec)->v),                             \
				offsetof(__typeof__(*(vec)->v), rank), (wanted))

static inline size_t
rank_table_position_raw(const void *v, size_t n, size_t size, size_t offset, uint32_t rank)
{
	size_t lo = 0, hi = n;

	while (lo < hi) {
		size_t mid = lo + ((hi - lo) / 2);

		if (*(const uint32_t *)((const char *)v + (mid * size) + offset) < rank)
			lo = mid + 1;
		else
			hi = mid;
	}
	return lo;
}
