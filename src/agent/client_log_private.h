/* Log lines that a local user can cause at will. They are rate-limited, so no user can fill a disk. */
#pragma once

#include "common/log.h"

/* Whether such a line may be written now. Call it on the loop's thread. */
bool agent_client_log_allows(enum log_level level);

#define agent_client_log(level, ...)                                                               \
	do {                                                                                       \
		if (agent_client_log_allows(level))                                                \
			log_at(level, __VA_ARGS__);                                                \
	} while (0)
