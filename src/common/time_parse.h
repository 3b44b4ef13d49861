/* Points in time as people type them. */
#pragma once

#include "common/util.h"

/*
 * Milliseconds since 1970 from a duration before now_ms ("90s", "1h30m", "2d", "1w"), or from
 * "YYYY-MM-DD" with an optional time "HH:MM[:SS[.fff]]" after a blank or T. A time may end in Z or
 * an offset such as +02:00; otherwise it is local. 0 or -EINVAL.
 */
int time_parse(const char *text, uint64_t now_ms, uint64_t *ret_ms);
/* The length of such a duration. 0 or -EINVAL. */
int time_parse_duration(const char *text, uint64_t *ret_ms);
