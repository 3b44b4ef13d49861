/*
 * The engines die with this process, so a program that cannot take over must not exit. It writes
 * its reason to an inherited file and executes the previous program, through a descriptor because
 * an upgrade has removed that file. The previous program finds the reason and takes over itself.
 */
#include "server/daemon/fallback.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/inherit.h"
#include "common/log.h"
#include "common/service_notify.h"
#include "common/signal_mask.h"
#include "server/daemon/crash.h"
#include "server/daemon/recovery.h"
#include "server/daemon/reexec_socket.h"
#include "server/daemon/resume_private.h"
#include "server/daemon/stop_signals.h"

/* A start that takes longer counts as hung. */
#define START_LIMIT_S 30
/* Between attempts when the previous program cannot start either. */
#define RETRY_S 2

static const int fatal_signals[] = {SIGABRT, SIGALRM, SIGBUS, SIGFPE,
				    SIGILL,  SIGSEGV, SIGSYS, SIGTRAP};

static struct {
	char *const     *argv; /* NULL: not armed */
	int              previous_fd;
	int              failure_fd;
	bool             is_previous;
	struct sigaction actions[ARRAY_SIZE(fatal_signals)];
} fallback;

void
srv_resume_block_signals(sigset_t *ret_before)
{
	sigset_t set;

	srv_stop_signals(&set);
	sigaddset(&set, SIGHUP);
	(void)sigprocmask(SIG_SETMASK, &set, ret_before); /* the arguments are valid */
}

/* Async-signal-safe. Returns only on failure. */
static int
execute_previous(const char *reason)
{
	(void)alarm(0);
	(void)signal(SIGALRM, SIG_IGN); /* the exec would reset a handler to the default */
	if (!fallback.is_previous && write(fallback.failure_fd, reason, strlen(reason)) <= 0)
		return -EIO;
	srv_resume_block_signals(NULL);
	return inherit_exec_again(fallback.previous_fd, fallback.argv);
}

static void
on_fatal_signal(int signum, siginfo_t *info, void *context)
{
	if (signum == SIGALRM && info->si_code != SI_KERNEL && info->si_pid != getpid())
		return; /* not the time limit */
	/* An exec() by another thread would end the main thread, and with it the engines. */
	if (gettid() != getpid()) {
		(void)tgkill(getpid(), getpid(), signum); /* the main thread exists */
		for (;;)
			(void)pause();
	}
	(void)execute_previous(signum == SIGALRM ? "it hung while it started"
						 : "it crashed while it started");
	_exit(1);
}

void
srv_fallback_arm(char *const *argv)
{
	const struct sigaction action = {.sa_sigaction = on_fatal_signal,
					 .sa_flags     = SA_SIGINFO | SA_ONSTACK | SA_RESTART};
	struct stat            st;

	fallback.argv        = argv;
	fallback.previous_fd = inherit_claim(SRV_FD_PREVIOUS);
	fallback.failure_fd  = inherit_claim(SRV_FD_FAILURE);
	fallback.is_previous = fstat(fallback.failure_fd, &st) == 0 && st.st_size > 0;
	if (fallback.is_previous) {
		(void)srv_crash_arm(argv); /* the first checkpoint tries again */
		return;
	}
	for (size_t i = 0; i < ARRAY_SIZE(fatal_signals); i++)
		(void)sigaction(fatal_signals[i], &action, &fallback.actions[i]); /* valid */
	(void)alarm(START_LIMIT_S);
}

void
srv_fallback_reason(char *buf, size_t size)
{
	ssize_t n = pread(fallback.failure_fd, buf, size - 1, 0);

	buf[n > 0 ? n : 0] = '\0';
}

static void
disarm(void)
{
	(void)alarm(0);
	for (size_t i = 0; i < ARRAY_SIZE(fatal_signals); i++) {
		struct sigaction now; /* the crash handler may have taken the signal */

		if (sigaction(fatal_signals[i], NULL, &now) == 0 &&
		    now.sa_sigaction == on_fatal_signal)
			(void)sigaction(fatal_signals[i], &fallback.actions[i], NULL); /* valid */
	}
	closep(&fallback.previous_fd);
	closep(&fallback.failure_fd);
	fallback.argv = NULL;
}

void
srv_resume_commit(void)
{
	if (fallback.is_previous)
		service_notify_status(NULL, NULL);
	if (fallback.argv != NULL)
		disarm();
	inherit_release();
	signal_set_blocked(SIGHUP, false);
}

/* Tells the command and the log, then pauses. Returns false if the server is to stop. */
static bool
wait_for_retry(const char *reason)
{
	const struct timespec delay     = {.tv_sec = RETRY_S};
	_cleanup_(closep) int requester = inherit_claim(SRV_FD_REQUESTER);
	struct fault          f         = FAULT_INIT;
	sigset_t              stop;

	(void)fault_plain(&f, -EIO, "neither the new nor the previous program can start: %s",
			  reason);
	fault_resolve(&f, "fix the cause; the engines keep running and the server tries again");
	log_error("%s; %s", f.description, f.resolution);
	service_notify_status("Cannot start after a reexec, engines keep running", reason);
	srv_reexec_reply_failure(requester, &f);
	srv_stop_signals(&stop);
	return sigtimedwait(&stop, NULL, &delay) < 0;
}

void
srv_resume_fall_back(const char *reason)
{
	srv_recovery_try_again(reason);
	if (fallback.argv == NULL)
		return;
	if (!fallback.is_previous)
		log_error("this program cannot take over and returns to the previous one: %s",
			  reason);
	if (!fallback.is_previous || wait_for_retry(reason)) {
		int r = execute_previous(reason);

		log_error("the previous program cannot be executed: %s", strerror(-r));
	}
	disarm();
}
