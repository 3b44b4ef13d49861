/* The parts of the correction of wrong blocks. */
#pragma once

#include "corrections/correction_private.h"

/* Each target of the engine has a thread of its own. */
#define PER_TARGET _Thread_local __attribute__((tls_model("initial-exec")))

struct name { /* of an object or a key */
	uint64_t words[3];
};

/* For a wrapper that changes nothing because a structure is not as expected. */
void warn_of_layout(void);

/* hole_epochs.c */
extern struct import unpack_import, compare_import;

/* extent_epochs.c */
extern struct import merge_import;
const char          *merge_check(void);

/* small_extents.c */
extern struct import size_import;

/* parity_lookup.c */
extern struct import iterate_import;

/* aggregation.c */
extern struct import       open_import, last_write_import, pause_import, pass_import;
extern PER_TARGET uint64_t rebuild_started; /* not before the epoch of the last rebuild */

struct engine_functions {
	void (*record_write)(void *container);
	uint64_t (*now)(void); /* as an epoch */
	uint64_t (*from_ns)(uint64_t ns);
	uint32_t (*lag_s)(void); /* of aggregation */
};

extern struct engine_functions engine;
