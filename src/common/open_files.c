/*
 * The limit on open files. Shells start programs with a soft limit of 1024, which is too low for a
 * server with many clients, an engine with many pools, or dmg with many hosts.
 */
#include "common/open_files.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>

#include "common/log.h"

#define DEFAULT_LIMIT  1024
#define LOG_INTERVAL_S 60

void
open_files_raise_limit(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0 || limit.rlim_cur >= OPEN_FILES_MAX)
		return;
	limit.rlim_cur = MIN(limit.rlim_max, (rlim_t)OPEN_FILES_MAX);
	(void)setrlimit(RLIMIT_NOFILE, &limit); /* the old limit stays in force */
}

uint64_t
open_files_limit(void)
{
	struct rlimit limit;

	return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : DEFAULT_LIMIT;
}

void
open_files_log_accept_error(const char *listener, int err)
{
	static _Atomic time_t next_s;
	struct timespec       now = {0};

	(void)clock_gettime(CLOCK_MONOTONIC, &now); /* this clock always exists */
	if (now.tv_sec < atomic_load(&next_s))
		return;
	atomic_store(&next_s, now.tv_sec + LOG_INTERVAL_S);
	if (err == EMFILE)
		log_error("the %s cannot accept connections: %s (EMFILE, the limit is %" PRIu64
			  "); raise LimitNOFILE in the systemd unit, or ulimit -Hn",
			  listener, strerror(err), open_files_limit());
	else
		log_error("the %s cannot accept connections: %s%s", listener, strerror(err),
			  err == ENFILE ? " (ENFILE); raise the sysctl fs.file-max" : "");
}
