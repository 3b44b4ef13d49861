/* Opening, polling and naming client processes. */
#include "agent/process_private.h"

#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>

#include "common/open_files.h"

#define USER_PROCESSES_MAX 4096

/* Descriptors belong to the whole process, and so does this count. */
static size_t n_watched;

static int
take_pidfd(struct agent_process *p, pid_t pid, uid_t uid, int pidfd)
{
	*p = (struct agent_process){.pid = pid, .uid = uid, .pidfd = pidfd};
	if (pidfd < 0)
		return pidfd;
	return agent_process_has_ended(p) ? -ESRCH : 0;
}

int
agent_process_open(struct agent_process *p, const struct drpc_call *call)
{
	const struct ucred *peer = drpc_call_peer(call);

	return take_pidfd(p, peer->pid, peer->uid, drpc_call_open_pidfd(call));
}

int
agent_process_open_pid(struct agent_process *p, pid_t pid, uid_t uid)
{
	int pidfd = (int)syscall(SYS_pidfd_open, pid, 0);

	return take_pidfd(p, pid, uid, pidfd < 0 ? -errno : pidfd);
}

int
agent_process_watch(struct agent_process *p, struct loop *loop, loop_fd_cb on_exit, void *arg)
{
	int r;

	/* Connections take up to half of the descriptors. An eighth stays for everything else. */
	if (n_watched >= open_files_limit() / 8 * 3)
		return -EMFILE;
	r = loop_fd_new(loop, p->pidfd, on_exit, arg, &p->watch);
	if (r < 0)
		return r;
	n_watched++;
	return loop_fd_want(p->watch, LOOP_READABLE);
}

bool
agent_process_has_ended(const struct agent_process *p)
{
	struct pollfd request = {.fd = p->pidfd, .events = POLLIN};

	return poll(&request, 1, 0) > 0;
}

void
agent_process_close(struct agent_process *p)
{
	n_watched -= p->watch != NULL;
	p->watch = loop_fd_free(p->watch);
	closep(&p->pidfd);
	p->pidfd = -EBADF;
}

size_t
agent_process_user_limit(void)
{
	return MIN(open_files_limit() / 8, USER_PROCESSES_MAX);
}

void
agent_process_short_name(pid_t pid, char name[AGENT_PROCESS_NAME_MAX])
{
	_cleanup_(closep) int fd = -EBADF;
	char                  path[32];
	ssize_t               len = 0;

	(void)snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd >= 0)
		len = read(fd, name, AGENT_PROCESS_NAME_MAX);
	name[len > 0 ? len - 1 : 0] = '\0'; /* in place of the newline */
}
