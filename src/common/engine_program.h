/* What the file of an engine's program says about it. Nothing is executed. */
#pragma once

#include <stdbool.h>

#define ENGINE_VERSION_SIZE 16

struct engine_program {
	char version[ENGINE_VERSION_SIZE]; /* for engine_release_find(); "" if it is unknown */
	bool has_old_events;               /* its version is unknown, but older than 2.8 */
	bool is_upstream;                  /* also if its version is unknown */
	bool is_script;
};

/* All zeroes if the file cannot be read. */
struct engine_program engine_program_read(const char *path);
