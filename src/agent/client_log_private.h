/* Log lines that a local user can cause at will. They are rate-limited, so no user can fill a disk. */
#pragma once

#include <sys/types.h>

#include "common/log.h"

#define AGENT_NO_USER ((uid_t) - 1) /* for a line about the system or this host */

/* Whether such a line of this user may be written now. Call it on the loop's thread. */
bool agent_client_log_allows(uid_t uid, enum log_level level);

#define agent_client_log(uid, level, ...)                                                          \
	do {                                                                                       \
		if (agent_client_log_allows(uid, level))                                           \
			log_at(level, __VA_ARGS__);                                                \
	} while (0)
