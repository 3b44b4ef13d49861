/*
 * Preloaded into daos_server, it makes a thread fail when the test creates the file
 * $CRASH_TRIGGER.PLACE.FAILURE. The file is removed first.
 *
 * PLACE is "loop" (the state loop), "io" (an I/O thread), "sync" (any thread in fsync), "exec"
 * (just before the server executes itself), "teardown" (after its loop has ended) or "upcall"
 * (after it has accepted an engine's call; "upcall2" is the call after the next).
 * FAILURE is a name in the table below.
 *
 * While $CRASH_TRIGGER.dns exists, no host name resolves.
 */
#include <ctype.h>
#include <dlfcn.h>
#include <limits.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static _Atomic pthread_t io_thread;
static pid_t             server_pid;
static char             *heap_start;
static int *volatile nowhere;
static volatile int forever = 1;

static __attribute__((constructor)) void
note_process(void)
{
	server_pid = getpid();
	heap_start = sbrk(0);
}

static void
fault(void)
{
	*nowhere = 1;
}

static void
overflow(void) /* NOLINT(misc-no-recursion): that is the failure */
{
	volatile char frame[1024];

	frame[0] = 1;
	if (forever)
		overflow();
	frame[1] = frame[0];
}

static void
destroy_heap(void)
{
	memset(heap_start, 0xa5, (size_t)((char *)sbrk(0) - heap_start));
	abort();
}

static void
spin(void)
{
	while (forever)
		;
}

static void
block(void)
{
	while (forever)
		(void)pause();
}

/* Returns when a handler has taken the signal, or when no thread can take it. */
static void
terminate(void)
{
	const struct timespec step = {.tv_nsec = 1000000};
	sigset_t              pending;

	(void)kill(getpid(), SIGTERM);
	for (int i = 0; i < 100 && sigpending(&pending) == 0 && sigismember(&pending, SIGTERM); i++)
		(void)nanosleep(&step, NULL);
}

static void
hang_up(void)
{
	(void)kill(getpid(), SIGHUP);
}

static void
maybe_fail(const char *place)
{
	static const struct {
		const char *name;
		void (*run)(void);
	} failures[]        = {{"fault", fault}, {"overflow", overflow}, {"heap", destroy_heap},
			       {"spin", spin},   {"hup", hang_up},       {"term", terminate},
			       {"block", block}};
	const char *trigger = getenv("CRASH_TRIGGER");
	char        path[PATH_MAX];

	for (size_t i = 0; trigger != NULL && i < sizeof(failures) / sizeof(*failures); i++) {
		(void)snprintf(path, sizeof(path), "%s.%s.%s", trigger, place, failures[i].name);
		if (unlink(path) == 0)
			failures[i].run();
	}
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): libc's are reserved */
int
epoll_pwait(int fd, struct epoll_event *events, int n, int timeout_ms, const sigset_t *mask)
{
	if (gettid() != getpid())
		io_thread = pthread_self();
	maybe_fail(gettid() == getpid() ? "loop" : "io");
	return (int)syscall(SYS_epoll_pwait, fd, events, n, timeout_ms, mask, _NSIG / 8);
}

int
epoll_wait(int fd, struct epoll_event *events, int n, int timeout_ms)
{
	return epoll_pwait(fd, events, n, timeout_ms, NULL);
}

int
accept4(int fd, __SOCKADDR_ARG address, socklen_t *restrict address_len, int flags)
{
	int accepted    = (int)syscall(SYS_accept4, fd, address.__sockaddr__, address_len, flags);
	int type        = 0;
	socklen_t   len = sizeof(type);
	const char *trigger = getenv("CRASH_TRIGGER");
	char        later[PATH_MAX], next[PATH_MAX];

	if (accepted < 0 || trigger == NULL ||
	    getsockopt(accepted, SOL_SOCKET, SO_TYPE, &type, &len) != 0 || type != SOCK_SEQPACKET)
		return accepted;
	maybe_fail("upcall");
	(void)snprintf(later, sizeof(later), "%s.upcall2.fault", trigger);
	(void)snprintf(next, sizeof(next), "%s.upcall.fault", trigger);
	(void)rename(later, next);
	return accepted;
}

int
fsync(int fd)
{
	maybe_fail("sync");
	return (int)syscall(SYS_fsync, fd);
}

int
execve(const char *path, char *const argv[], char *const envp[])
{
	if (strstr(argv[0], "daos_server") != NULL && getpid() == server_pid)
		maybe_fail("exec");
	return (int)syscall(SYS_execve, path, argv, envp);
}

int
execv(const char *path, char *const argv[])
{
	return execve(path, argv, environ);
}

/* The shutdown joins the I/O threads. */
int
pthread_join(pthread_t thread, void **ret)
{
	__typeof__(pthread_join) *real = (__typeof__(real))dlsym(RTLD_NEXT, "pthread_join");

	if (pthread_equal(thread, io_thread))
		maybe_fail("teardown");
	return real(thread, ret);
}

int
getaddrinfo(const char *host, const char *port, const struct addrinfo *hints, struct addrinfo **ret)
{
	__typeof__(getaddrinfo) *real    = (__typeof__(real))dlsym(RTLD_NEXT, "getaddrinfo");
	const char              *trigger = getenv("CRASH_TRIGGER");
	char                     path[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s.dns", trigger != NULL ? trigger : "");
	if (host != NULL && isalpha((unsigned char)host[0]) && access(path, F_OK) == 0)
		return EAI_AGAIN;
	return real(host, port, hints, ret);
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
