/*
 * The handed-over state does not name the release that wrote it, so the new program looks for the
 * line of `version --build` in the program file of the server that has started the check.
 */
#include "server/daemon/resume.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/fs.h"
#include "common/release.h"
#include "common/str.h"
#include "common/version.h"

#define PROGRAM_MAX_BYTES (256U << 20)
#define BEFORE_RELEASE    "daos-control-plane "
#define AFTER_RELEASE     " commit %s"

/* NULL if the program has no such line. *data must end with a NUL, and is changed. */
static const char *
find_release(char *data, size_t len)
{
	char *end = data + len;

	for (char *p = data;
	     (p = memmem(p, (size_t)(end - p), BEFORE_RELEASE, strlen(BEFORE_RELEASE))) != NULL;) {
		char *release = p + strlen(BEFORE_RELEASE);

		p = release + strspn(release, "0123456789.");
		if (p > release && str_starts(p, AFTER_RELEASE)) {
			*p = '\0';
			return str_eq(release, DAOS_VERSION) ? "0.2.0" : release;
		}
	}
	return NULL;
}

int
srv_resume_check_release(struct fault *f)
{
	_cleanup_(freep) char *program = NULL;
	const char            *release;
	char                   path[32];
	size_t                 len;

	(void)snprintf(path, sizeof(path), "/proc/%d/exe", (int)getppid());
	if (fs_read_file(path, PROGRAM_MAX_BYTES, &program, &len) < 0)
		return 0; /* health still reports the other servers of that release */
	release = find_release(program, len);
	if (release == NULL || !release_is_outdated(release))
		return 0;
	(void)fault_plain(f, -ENOTSUP, "the running server has release %.32s, " RELEASE_TOO_OLD,
			  release);
	fault_resolve(f, RELEASE_UPGRADE_STOPPED ". If the replicas already run this release, only "
						 "restart this server in a maintenance");
	return -ENOTSUP;
}
