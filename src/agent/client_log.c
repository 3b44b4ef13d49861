/* A quota of lines per minute for each user and level, so that a flood hides no other user's errors. */
#include "agent/client_log_private.h"

#include <time.h>

#define WINDOW_S         60
#define LINES_PER_WINDOW 2000
#define USERS_MAX        8 /* further users of the same minute share one quota */

struct quota {
	uid_t    uid;
	time_t   until_s;
	unsigned lines;
};

struct quotas {
	struct quota users[USERS_MAX], other_users, no_user;
};

static struct quota *
quota_for(struct quotas *all, uid_t uid, time_t now_s)
{
	struct quota *spare = &all->other_users;

	if (uid == AGENT_NO_USER)
		return &all->no_user;
	for (size_t i = 0; i < USERS_MAX; i++) {
		if (now_s >= all->users[i].until_s)
			spare = &all->users[i];
		else if (all->users[i].uid == uid)
			return &all->users[i];
	}
	return spare;
}

bool
agent_client_log_allows(uid_t uid, enum log_level level)
{
	static struct quotas levels[_LOG_LEVEL_MAX];
	struct quota        *quota;
	struct timespec      now;

	if (level > log_get_level())
		return false;
	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &now);
	quota = quota_for(&levels[level], uid, now.tv_sec);
	if (now.tv_sec >= quota->until_s)
		*quota = (struct quota){.uid = uid, .until_s = now.tv_sec + WINDOW_S};
	if (quota->lines == LINES_PER_WINDOW)
		return false;
	if (++quota->lines == LINES_PER_WINDOW)
		log_notice("uid:%d: clients caused %d %s lines in a minute; more are dropped until "
			   "that minute ends",
			   (int)uid, LINES_PER_WINDOW, log_level_name(level));
	return true;
}
