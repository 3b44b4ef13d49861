/* The wrappers that together correct one fault. All of them are installed, or none. */
#pragma once

#include "common/engine_faults.h"
#include "corrections/import_private.h"

#define OBJECT_MODULE "libobj.so"

/* Each target of the engine has a thread of its own. */
#define PER_TARGET _Thread_local __attribute__((tls_model("initial-exec")))

/* The function that a wrapper stands in for. */
#define ORIGINAL(import, wrapper) ((__typeof__(&(wrapper)))(import).original)

struct correction {
	enum engine_fault     fault;
	struct import *const *imports; /* ends with NULL */
	/*
	 * Optional. Runs with the wrappers installed, before the engine has pools and so calls them.
	 * Returns NULL, or what is not as the wrappers expect.
	 */
	const char *(*check)(void);
};

/*
 * For a wrapper that changes nothing because a structure is not as expected. The server then assumes
 * that the engine has these faults.
 */
void correction_revoke(uint32_t faults);

extern const struct correction correction_failing_rebuilds;
extern const struct correction correction_racing_opens;
extern const struct correction correction_skipped_objects;
extern const struct correction correction_stale_shards;
extern const struct correction correction_undone_truncations;
extern const struct correction correction_wrong_blocks;
extern const struct correction correction_wrong_parity;
extern const struct correction correction_zeroed_bytes;
