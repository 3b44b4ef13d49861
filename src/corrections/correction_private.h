/* The wrappers that together correct one fault. All of them are installed, or none. */
#pragma once

#include "common/engine_faults.h"
#include "corrections/import_private.h"

#define OBJECT_MODULE "libobj.so"

/* The function that a wrapper stands in for. */
#define ORIGINAL(import, wrapper) ((__typeof__(&(wrapper)))(import).original)

/* A function of the engine that is called but not wrapped, and the pointer that gets it. */
struct dependency {
	const char *function;
	void       *pointer;
};

struct correction {
	enum engine_fault        fault;
	struct import *const    *imports;      /* ends with NULL */
	const struct dependency *dependencies; /* ends with zeroes */
	/*
	 * Optional. Runs with the wrappers installed, before the engine has pools and so calls them.
	 * Returns NULL, or what is not as the wrappers expect.
	 */
	const char *(*check)(void);
};

/* For a wrapper that finds the engine different after all. The server then assumes the fault. */
void correction_revoke(enum engine_fault fault, const char *why);

extern const struct correction correction_skipped_objects;
extern const struct correction correction_wrong_blocks;
extern const struct correction correction_wrong_parity;
