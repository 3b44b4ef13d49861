/* Durations as Go writes them: "90s", "1h30m", "1.5m". */
#pragma once

#include "common/util.h"

/*
 * Units are ns, us, µs, ms, s, m and h; "0" needs none. The result is rounded up. Returns -EINVAL,
 * or -ERANGE for a negative duration and one of more than 292 years.
 */
int cfg_duration_parse(const char *text, uint64_t *ret_ms);
