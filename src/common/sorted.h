/* Sorting and searching arrays. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/*
 * A binary search: the first index `i` for which `is_before` is false, or else n. The macro declares
 * `i`, and evaluates `is_before` several times.
 *
 *	at = sorted_position(i, pools.n, strcmp(pools.v[i].label, label) < 0);
 */
#define sorted_position(i, n, is_before)                                                           \
	({                                                                                         \
		size_t _lo = 0, _hi = (n);                                                         \
		while (_lo < _hi) {                                                                \
			size_t i = _lo + ((_hi - _lo) / 2);                                        \
			if (is_before)                                                             \
				_lo = (i) + 1;                                                     \
			else                                                                       \
				_hi = (i);                                                         \
		}                                                                                  \
		_lo;                                                                               \
	})

/* For qsort() and bsearch() over an array of uint32_t. */
static inline int
u32_order(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}
