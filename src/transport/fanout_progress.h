/* What a request to many hosts is waiting for. */
#pragma once

#include "transport/fanout.h"

/* The hosts that have been dialed min_ms ago and are still silent, folded; NULL if there is none. */
char *ctl_fanout_silent_hosts(const struct ctl_fanout *fo, uint64_t min_ms);
