/* It forks, because posix_spawn() cannot change the child's OOM score. A pipe reports a failed exec. */
#include "common/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/oom_score.h"
#include "common/util.h"

/* All are copied first, because one of them may have the number that another is to get. */
static bool
set_standard_fds(const int fds[3])
{
	int null_fd = open("/dev/null", O_RDWR | O_CLOEXEC);
	int copies[3];

	for (int i = 0; i < 3; i++)
		copies[i] = fcntl(fds[i] >= 0 ? fds[i] : null_fd, F_DUPFD_CLOEXEC, 3);
	for (int i = 0; i < 3; i++)
		if (dup2(copies[i], i) < 0)
			return false;
	return true;
}

/* Async-signal-safe calls only. Returns the errno of a failure. */
static int
become(const struct spawn_opts *o)
{
	sigset_t none;

	for (int s = 1; s < NSIG; s++)
		(void)signal(s, SIG_DFL); /* SIGKILL and SIGSTOP refuse */
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL); /* the arguments are valid */
	oom_score_reset_in_child();
	if ((o->dir_fd != NULL && fchdir(*o->dir_fd) != 0) || !set_standard_fds(o->fds))
		return errno;
	if (strchr(o->program, '/') != NULL)
		(void)execve(o->program, o->argv, o->envp); /* returns only on failure */
	else
		(void)execvpe(o->program, o->argv, o->envp);
	return errno;
}

int
spawn_program(const struct spawn_opts *opts, pid_t *ret)
{
	sigset_t all, before;
	int      status[2], err = 0;
	pid_t    pid;

	if (pipe2(status, O_CLOEXEC) != 0)
		return -errno;
	/* No handler of this program may run in the child. */
	sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before); /* the arguments are valid */
	pid = fork();
	if (pid == 0) {
		err = become(opts);
		(void)!write(status[1], &err, sizeof(err)); /* the exit status tells too */
		_exit(127);
	}
	if (pid < 0)
		err = errno;
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	closep(&status[1]);
	while (read(status[0], &err, sizeof(err)) < 0 && errno == EINTR)
		continue;
	closep(&status[0]);
	if (err == 0)
		*ret = pid;
	else if (pid > 0)
		(void)waitpid(pid, NULL, 0); /* it exits at once */
	return -err;
}
