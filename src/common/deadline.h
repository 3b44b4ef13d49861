/* The time left until a deadline. Both arguments are readings of the same clock. */
#pragma once

#include <stdint.h>

/* 0 once the deadline has passed. */
static inline uint64_t
deadline_left_ms(uint64_t deadline_ms, uint64_t now_ms)
{
	return deadline_ms > now_ms ? deadline_ms - now_ms : 0;
}

/* The same as the time limit of a request: at least 1, as a limit of 0 often means none. */
static inline uint64_t
deadline_limit_ms(uint64_t deadline_ms, uint64_t now_ms)
{
	return deadline_left_ms(deadline_ms, now_ms) ?: 1;
}
