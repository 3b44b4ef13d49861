/*
 * Which defects an engine will have after its next start, judged by the files on this host. It serves
 * warnings and advice. What a process gets is decided by the library in it, from what it has loaded.
 */
#pragma once

#include "common/engine_identity.h"
#include "common/engine_program.h"
#include "config/config.h"

struct har_forecast {
	uint64_t left;         /* the defects that stay if all wrappers fit */
	bool     has_result;   /* engine_qualification applies */
	char     ignored[512]; /* a sentence on why it does not; "" if it is unset or not needed */
};

/*
 * `program` describes the file `path`. `last` is what the engine's last process has loaded, or NULL.
 * Files that cannot be located, as behind a script that has not run yet, are assumed to match.
 */
struct har_forecast har_forecast(const struct cfg_server *cfg, size_t index, const char *path,
				 const struct engine_program  *program,
				 const struct engine_identity *last);
