/* A child inherits the score, and its parent cannot change that of a set-user-ID program. */
#include "common/oom_score.h"

#include <errno.h>
#include <fcntl.h>
#include <stdatomic.h>
#include <string.h>
#include <unistd.h>

#include "common/util.h"

static atomic_bool is_protected;

static int
set_score(const char *score)
{
	_cleanup_(closep) int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

	return fd < 0 || write(fd, score, strlen(score)) < 0 ? -errno : 0;
}

int
oom_score_protect(void)
{
	int r = set_score("-1000");

	is_protected = r == 0;
	return r;
}

void
oom_score_reset_in_child(void)
{
	if (is_protected)
		(void)set_score("0"); /* every process may raise its score */
}
