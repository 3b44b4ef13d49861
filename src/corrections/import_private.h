/*
 * Redirects the calls that one loaded ELF object makes to a function of another. Each such call
 * goes through a slot of the caller's global offset table, which this rewrites. Unlike a preloaded
 * symbol, that also works for a function of the main program, and affects no other caller.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define IMPORT_SLOTS_MAX 2 /* one for calls, and one if the caller takes the address */

/* A function that a wrapper calls but does not wrap, and the pointer that gets it. */
struct dependency {
	const char *function;
	void       *pointer;
};

struct import {
	const char *caller; /* the name of a file, without its directory; "" for the program */
	const char *function;
	void       *wrapper;
	const struct dependency *dependencies; /* optional; ends with zeroes */
	bool (*probe)(void);    /* optional: whether the wrapper fits; the engine has no pool yet */
	int         error;      /* optional: a number that the wrapper uses */
	const char *error_name; /* which the engine must have for it */

	/* Set by import_find(). */
	void  *original;
	void **slots[IMPORT_SLOTS_MAX];
	bool   is_read_only[IMPORT_SLOTS_MAX]; /* after the loader's relocations (RELRO) */
	size_t n_slots;

	bool is_installed; /* by a correction; several can share an import */
};

/* Changes nothing in the caller. Returns NULL, or why its calls cannot be redirected. */
const char *import_find(struct import *import);
/* No thread may make the caller's first call meanwhile. Returns NULL, or why it failed. */
const char *import_redirect(const struct import *import, void *target);
