/* Which of the faults of common/engine_faults.h the process of an engine has. */
#pragma once

#include <stdint.h>

#include "common/engine_program.h"

struct har_instance;

struct har_version {
	char text[ENGINE_VERSION_SIZE]; /* "" if it cannot be determined */
	bool
	    is_unqualified; /* there are no corrections for it, and the site has not turned them off */
};

struct har_faults {
	uint32_t           left; /* of the process; without a ready one, of the last, or else all */
	uint32_t           restart_ends; /* those of `left` that a restart is expected to correct */
	char               failure[512]; /* why corrections that were due are off; "" if none is */
	struct har_version version;
	bool has_default_commits; /* it needs synchronous ones, and the site has not decided */
};

/* Includes what the library has revoked by now. The result is valid until the next call. */
const struct har_faults *har_instance_faults(struct har_instance *i);
/* Of the program that the next start would run, once a process has been ready. */
const struct har_version *har_instance_next_version(struct har_instance *i);
