/* A client process, held by a pidfd so that a reused pid is never mistaken for it. */
#pragma once

#include "drpc/public.h"

#define AGENT_PROCESS_NAME_MAX 256

struct agent_process {
	pid_t           pid; /* 0 outside our PID namespace */
	uid_t           uid;
	int             pidfd;
	struct loop_fd *watch;
};

/* The caller of a call; use it in the handler. -ESRCH if it has ended. Needs a close in any case. */
int agent_process_open(struct agent_process *p, const struct drpc_call *call);
/* The same by pid, for a process that is no caller. */
int agent_process_open_pid(struct agent_process *p, pid_t pid, uid_t uid);
/* Calls back once the process has ended, reaped or not, and again until it is closed. */
int  agent_process_watch(struct agent_process *p, struct loop *loop, loop_fd_cb on_exit, void *arg);
bool agent_process_has_ended(const struct agent_process *p);
void agent_process_close(struct agent_process *p);
/* How many processes one user may have watched for one purpose, given the limit on open files. */
size_t agent_process_user_limit(void);

/* The kernel's name of a process, at most 15 bytes; "" if unknown. Never blocks. */
void agent_process_short_name(pid_t pid, char name[AGENT_PROCESS_NAME_MAX]);
