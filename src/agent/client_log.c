/* A quota of lines per minute for each level, so that a flood of calls cannot hide errors. */
#include "agent/client_log_private.h"

#include <time.h>

#define WINDOW_S         60
#define LINES_PER_WINDOW 2000

bool
agent_client_log_allows(enum log_level level)
{
	static struct quota {
		time_t   until_s;
		unsigned lines;
	} quotas[_LOG_LEVEL_MAX];
	struct quota   *quota = &quotas[level];
	struct timespec now;

	if (level > log_get_level())
		return false;
	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
	if (now.tv_sec >= quota->until_s)
		*quota = (struct quota){.until_s = now.tv_sec + WINDOW_S};
	if (quota->lines == LINES_PER_WINDOW)
		return false;
	if (++quota->lines == LINES_PER_WINDOW)
		log_notice("clients caused %d %s lines in a minute; more are dropped until that "
			   "minute ends",
			   LINES_PER_WINDOW, log_level_name(level));
	return true;
}
