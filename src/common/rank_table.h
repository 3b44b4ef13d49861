/* Searches a VEC of structs that is sorted by their member `uint32_t rank`. */
#pragma once

#include "common/sorted.h"

/* The index of the rank's element, or else of the first one after it. */
#define rank_table_position(vec, wanted)                                                           \
	sorted_position(_i, (vec)->n, (vec)->v[_i].rank < (uint32_t)(wanted))
