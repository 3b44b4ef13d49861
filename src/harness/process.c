/* The engine's own process. It is not the server's child if a wrapper script does not exec it. */
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "common/fs.h"
#include "harness/harness_private.h"

#define STAT_MAX_BYTES 4096

/* 0 without a digit. */
static pid_t
read_pid(const char *text)
{
	pid_t pid = 0;

	for (; *text >= '0' && *text <= '9' && pid < INT32_MAX / 10; text++)
		pid = (pid * 10) + (*text - '0');
	return pid;
}

pid_t
har_process_engine_pid(const struct har_instance *i)
{
	return read_pid((strrchr(i->notify.drpc_path ?: "", '_') ?: "_") + 1);
}

/* 0 if the process is gone. */
static pid_t
parent_of(pid_t pid)
{
	_cleanup_(freep) char *text = NULL;
	const size_t           gap  = strlen(") S ");
	const char            *name_end;
	char                   path[32];
	size_t                 size;

	(void)snprintf(path, sizeof(path), "/proc/%d/stat", pid);
	if (fs_read_file(path, STAT_MAX_BYTES, &text, &size) < 0)
		return 0;
	name_end = strrchr(text, ')');
	return name_end != NULL && strlen(name_end) > gap ? read_pid(name_end + gap) : 0;
}

static bool
descends_from(pid_t pid, pid_t ancestor)
{
	while (pid > 0) {
		pid = parent_of(pid);
		if (pid == ancestor)
			return true;
	}
	return false;
}

/* The descendants are listed first, because they get another parent when theirs ends. */
static int
signal_tree(struct loop_child *child, int signum)
{
	VEC(pid_t) pids = {0};
	DIR *proc       = opendir("/proc");
	int  r          = proc != NULL ? 0 : -ENOENT;

	for (const struct dirent *entry; r == 0 && (entry = readdir(proc)) != NULL;)
		if (descends_from(read_pid(entry->d_name), loop_child_pid(child)))
			r = vec_push(&pids, read_pid(entry->d_name));
	if (proc != NULL)
		closedir(proc);
	r = loop_child_kill(child, signum);
	vec_foreach (&pids, pid)
		(void)kill(*pid, signum); /* it may have ended with its parent */
	vec_fini(&pids);
	return r;
}

int
har_process_signal(struct har_instance *i, int signum)
{
	pid_t engine = har_process_engine_pid(i), child = loop_child_pid(i->child);

	/* /proc can be that of another PID namespace. */
	if (child == engine || loop_child_kill(i->child, 0) < 0 || parent_of(child) != getpid())
		return loop_child_kill(i->child, signum);
	/* The wrapper then ends after its engine, so its exit shows that the engine is gone. */
	if (descends_from(engine, child) && kill(engine, signum) == 0)
		return 0;
	return signal_tree(i->child, signum);
}
