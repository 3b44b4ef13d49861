/*
 * Preloaded into daos_server, it measures how long the main thread computes between two polls. For
 * so long the state loop serves no raft link. It takes the thread's CPU time, which other processes
 * do not add to.
 *
 * The file named by LOOP_PROBE holds the longest such time, as 64 bits of nanoseconds. Whoever reads
 * it sets it back to zero.
 */
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define EXPORT __attribute__((visibility("default")))

static _Thread_local _Atomic uint64_t *longest_ns; /* NULL on the other threads */
static _Thread_local uint64_t          woken_ns;

__attribute__((constructor)) static void
attach(void)
{
	const char *path = getenv("LOOP_PROBE");
	int         fd   = path != NULL ? open(path, O_RDWR | O_CLOEXEC) : -1;
	void       *map;

	if (fd < 0)
		return;
	map = mmap(NULL, sizeof(uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (map != MAP_FAILED)
		longest_ns = map;
	close(fd);
	unsetenv("LOOP_PROBE"); /* not for its children */
}

static uint64_t
cpu_ns(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &ts);
	return (uint64_t)ts.tv_sec * 1000000000 + (uint64_t)ts.tv_nsec;
}

EXPORT int
epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout, const sigset_t *ss)
{
	uint64_t held_ns = longest_ns != NULL && woken_ns != 0 ? cpu_ns() - woken_ns : 0;
	int      r;

	if (held_ns > 0 && held_ns > atomic_load(longest_ns))
		atomic_store(longest_ns, held_ns);
	r = (int)syscall(SYS_epoll_pwait, epfd, events, maxevents, timeout, ss, _NSIG / 8);
	if (longest_ns != NULL)
		woken_ns = cpu_ns();
	return r;
}

EXPORT int
epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
	return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}
