/*
 * Workers start the helpers. When a crash ends the workers, the kernel gives their children to the
 * main thread, so a helper among its children is one that nobody waits for. It cannot be killed: it
 * runs as root.
 */
#include "server/host/orphans.h"

#include <stdio.h>
#include <string.h>
#include <sys/wait.h>

#include "common/fs.h"
#include "common/str.h"

size_t
srv_list_children(pid_t ret[SRV_CHILDREN_MAX])
{
	_cleanup_(freep) char *text = NULL;
	size_t                 n    = 0;

	if (fs_read_file("/proc/thread-self/children", MIB, &text, NULL) < 0)
		return 0;
	for (char *rest = text; rest != NULL && n < SRV_CHILDREN_MAX;) {
		uint32_t pid;

		if (str_to_u32(strsep(&rest, " "), 10, &pid) == 0)
			ret[n++] = (pid_t)pid;
	}
	return n;
}

static bool
is_running(pid_t child)
{
	siginfo_t info = {0};

	return waitid(P_PID, (id_t)child, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
	       info.si_pid == 0;
}

static bool
is_helper(pid_t child)
{
	/* The kernel keeps 15 characters of a name. */
	static const char *const names[] = {"daos_server_hel", "daos_firmware_h", "mkfs", "mke2fs"};
	_cleanup_(freep) char   *name    = NULL;
	char                     path[32];

	(void)snprintf(path, sizeof(path), "/proc/%d/comm", (int)child);
	if (fs_read_file(path, 64, &name, NULL) < 0)
		return true; /* hidepid hides a set-user-ID child */
	for (size_t i = 0; i < ARRAY_SIZE(names); i++)
		if (str_starts(name, names[i]))
			return true;
	return false;
}

int
srv_check_orphaned_helpers(struct fault *f)
{
	pid_t  children[SRV_CHILDREN_MAX];
	size_t n = srv_list_children(children);

	for (size_t i = 0; i < n; i++) {
		if (!is_running(children[i]) || !is_helper(children[i]))
			continue;
		(void)fault_plain(f, -EBUSY,
				  "a storage helper from before the crash of daos_server is still "
				  "running (pid %d)",
				  (int)children[i]);
		fault_resolve(f, "wait until that process has exited, then try again");
		return -EBUSY;
	}
	return 0;
}
