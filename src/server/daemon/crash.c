/*
 * The handler trusts neither heap nor stack: it runs on a signal stack, makes only system calls,
 * and executes a read-only plan. Only the main thread may execute it. An exec() by another thread
 * ends the main thread, which sends the engines their parent-death signal.
 */
#include "server/daemon/crash.h"

#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "common/inherit.h"
#include "common/oom_score.h"
#include "common/thread_guard.h"
#include "server/daemon/handover.h"
#include "server/daemon/stop_signals.h"

/* How long the main thread waits for another thread to record its crash. */
#define RECORD_WAIT_MS 5000
/* Only for kernels without close_range(). */
#define CLOSE_MAX 65536

static const int crash_signals[] = CRASH_SIGNALS;

static struct {
	struct srv_crash_note *note;
	int                    note_fd;
	pid_t                  pid; /* 0: the handler is not installed */
	struct inherit_plan *_Atomic plan;
	atomic_bool      hung;
	atomic_bool      claimed; /* by the first thread that crashes */
	atomic_bool      recorded;
	struct sigaction sanitizer; /* its handler of SIGSEGV, if there is one */
} guard;

/* ---- async-signal-safe ---- */

static bool
is_armed(void)
{
	return guard.plan != NULL && getpid() == guard.pid;
}

/* The signal ends the process when the handler returns, so the core shows where it crashed. */
static void
die_on_return(int signum, siginfo_t *info)
{
	if (signum == SIGSEGV && info->si_code > 0 && (guard.sanitizer.sa_flags & SA_SIGINFO) != 0)
		(void)sigaction(signum, &guard.sanitizer, NULL);
	else
		(void)signal(signum, SIG_DFL);
	if (getpid() == 1 || /* the first process of a container ignores such a signal */
	    syscall(SYS_rt_tgsigqueueinfo, getpid(), gettid(), signum, info) != 0)
		_exit(128 + signum);
}

/* In the copy. It must not hold the lock of the database, or keep connections open. */
static void
prepare_dump(void)
{
	struct rlimit limit;

	oom_score_reset_in_child();
	if (syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0) != 0)
		for (int fd = STDERR_FILENO + 1; fd < CLOSE_MAX; fd++)
			(void)close(fd);
	if (getrlimit(RLIMIT_CORE, &limit) == 0 && limit.rlim_cur == 0) {
		limit.rlim_cur = limit.rlim_max;
		(void)setrlimit(RLIMIT_CORE, &limit);
	}
	(void)!chdir(guard.note->core_dir);
}

/* Returns false in the copy. fork() would take the allocator's locks. */
static bool
record(int signum)
{
	struct timespec now = {0};
	pid_t           pid = 0;

	(void)clock_gettime(CLOCK_MONOTONIC, &now); /* the clock exists */
	if (now.tv_sec >= guard.note->next_dump_s) {
		pid = (pid_t)syscall(SYS_clone, SIGCHLD, NULL, NULL, NULL, NULL);
		if (pid == 0)
			return false;
	}
	guard.note->hung     = guard.hung;
	guard.note->dump_pid = pid;
	guard.note->signum   = signum;
	guard.recorded       = true;
	return true;
}

static void
await_record(void)
{
	const struct timespec step = {.tv_nsec = 1000000};

	for (int ms = 0; !guard.recorded && ms < RECORD_WAIT_MS; ms++)
		(void)nanosleep(&step, NULL);
}

static void
on_crash(int signum, siginfo_t *info, void *context)
{
	if (!is_armed() || srv_stop_signal_is_pending()) {
		die_on_return(signum, info);
		return;
	}
	if (!atomic_exchange(&guard.claimed, true) && !record(signum)) {
		prepare_dump();
		die_on_return(signum, info);
		return;
	}
	if (gettid() != guard.pid) {
		(void)tgkill(guard.pid, guard.pid, signum);
		for (;;)
			(void)pause();
	}
	await_record();
	if (is_armed())
		(void)inherit_plan_exec(guard.plan);
	die_on_return(signum, info);
}

/* ---- outside the handler ---- */

static void
set_handlers(void)
{
	struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_SIGINFO | SA_ONSTACK};

	sigfillset(&action.sa_mask);
	for (size_t i = 0; i < ARRAY_SIZE(crash_signals); i++)
		(void)sigaction(crash_signals[i], &action, NULL); /* the arguments are valid */
}

struct srv_crash_note *
srv_crash_note(void)
{
	_cleanup_(closep) int fd = -EBADF;
	void                 *note;

	if (guard.note != NULL)
		return guard.note;
	fd = inherit_claim(SRV_FD_CRASH);
	if (fd == -ENOENT)
		fd = memfd_create("daos_server-crash", MFD_CLOEXEC);
	if (fd < 0 || ftruncate(fd, sizeof(*guard.note)) != 0)
		return NULL;
	note = mmap(NULL, sizeof(*guard.note), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (note == MAP_FAILED)
		return NULL;
	guard.note_fd = TAKE_FD(fd);
	guard.note    = note;
	return note;
}

int
srv_crash_arm(char *const *argv)
{
	struct inherit_plan *plan = NULL;
	int                  r =
            srv_crash_note() == NULL ? -ENOMEM : inherit_offer_lasting(SRV_FD_CRASH, guard.note_fd);

	if (r == 0)
		r = inherit_plan_new(argv, &plan);
	inherit_withdraw(SRV_FD_CRASH);
	if (r < 0)
		return r;
	inherit_plan_free(atomic_exchange(&guard.plan, plan));
	if (guard.pid == 0) {
		guard.pid = getpid();
		(void)sigaction(SIGSEGV, NULL, &guard.sanitizer); /* the arguments are valid */
		set_handlers();
	}
	return 0;
}

void
srv_crash_disarm(void)
{
	inherit_plan_free(atomic_exchange(&guard.plan, NULL));
}

void
srv_crash_ignore_signals(bool ignore)
{
	if (!ignore)
		set_handlers();
	for (size_t i = 0; ignore && i < ARRAY_SIZE(crash_signals); i++)
		(void)signal(crash_signals[i], SIG_IGN); /* a real fault still ends the process */
}

void
srv_crash_abort_hung(void)
{
	guard.hung = true;
	(void)tgkill(getpid(), getpid(), SIGABRT); /* the main thread exists */
}

int
srv_crash_try_again(void)
{
	sigset_t all;
	sigset_t before;
	int      r;

	sigfillset(&all);
	(void)sigprocmask(SIG_SETMASK, &all, &before); /* as in the handler */
	r = is_armed() ? inherit_plan_exec(guard.plan) : -ESHUTDOWN;
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return r;
}
