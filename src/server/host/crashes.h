/* The crashes that this server has recovered from since it was started or upgraded. */
#pragma once

#include <stdint.h>

struct srv_crashes {
	uint32_t count;
	uint64_t last_wall_ms;
	uint64_t last_ms;   /* CLOCK_MONOTONIC */
	char     last[640]; /* "daos_server crashed with SIGSEGV at ...; core file ..." */
};
