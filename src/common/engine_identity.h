/* The binaries that decide which defects an engine has, and whether the wrappers fit. */
#pragma once

#include <stddef.h>

#include "common/build_id.h"

#define ENGINE_MODULE_PROGRAM   "daos_engine" /* whatever the name of its file */
#define ENGINE_MODULE_NAME_SIZE 48
#define ENGINE_MODULES_MAX      32

struct engine_module {
	char        name[ENGINE_MODULE_NAME_SIZE];
	char        id[BUILD_ID_SIZE];
	const char *path; /* borrowed; NULL if it is not known */
};

struct engine_identity {
	char                 library[BUILD_ID_SIZE]; /* the ID of src/corrections */
	size_t               n_modules;
	struct engine_module modules[ENGINE_MODULES_MAX];
};

/* NULL if a text is too long, or there are too many modules. */
struct engine_module *engine_identity_add(struct engine_identity *identity, const char *name,
					  const char *id);
/* NULL if there is no such module. */
const struct engine_module *engine_identity_find(const struct engine_identity *identity,
						 const char                   *name);
/* The name of a module that differs, or that only one of them has; else NULL. */
const char *engine_identity_other_module(const struct engine_identity *a,
					 const struct engine_identity *b);
bool        engine_identity_equal(const struct engine_identity *a, const struct engine_identity *b);
/* Adds what the calling process has loaded. The library is the object that contains this function. */
void engine_identity_add_loaded(struct engine_identity *identity);
