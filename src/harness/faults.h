/* Which of the faults of common/engine_faults.h the process of an engine has. */
#pragma once

#include <stdint.h>

struct har_instance;

struct har_faults {
	uint32_t left;         /* of the process; without a ready one, of the last, or else all */
	uint32_t restart_ends; /* those of `left` that a restart is expected to correct */
	char     failure[512]; /* why corrections that were due are off; "" if none is */
};

/* Does no I/O. The result is valid until the instance changes its state. */
const struct har_faults *har_instance_faults(const struct har_instance *i);
