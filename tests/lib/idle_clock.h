/*
 * Replaces the monotonic clock of a test program with one that advances only when the event loop
 * has waited out a timeout. Time without a processor or in a slow fsync() then does not count, and
 * a busy machine causes no election. Include it in one file of a program with one loop.
 */
#pragma once

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define IDLE_CLOCK_EXPORT __attribute__((visibility("default"), used))

static _Atomic int64_t idle_clock_ms = 1000000;

IDLE_CLOCK_EXPORT int
clock_gettime(clockid_t id, struct timespec *ts)
{
	int64_t ms = idle_clock_ms;

	if (id != CLOCK_MONOTONIC && id != CLOCK_MONOTONIC_COARSE)
		return (int)syscall(SYS_clock_gettime, id, ts);
	*ts = (struct timespec){.tv_sec = ms / 1000, .tv_nsec = ms % 1000 * 1000000};
	return 0;
}

IDLE_CLOCK_EXPORT int
epoll_pwait(int epfd, struct epoll_event *events, int maxevents, int timeout, const sigset_t *ss)
{
	int r = (int)syscall(SYS_epoll_pwait, epfd, events, maxevents, timeout, ss, _NSIG / 8);

	if (r == 0)
		idle_clock_ms += timeout;
	return r;
}

IDLE_CLOCK_EXPORT int
epoll_wait(int epfd, struct epoll_event *events, int maxevents, int timeout)
{
	return epoll_pwait(epfd, events, maxevents, timeout, NULL);
}

/* The clock stands still while the loop waits for another thread. */
IDLE_CLOCK_EXPORT int
pthread_cond_clockwait(pthread_cond_t *cond, pthread_mutex_t *mutex, clockid_t clock_id,
		       const struct timespec *abstime)
{
	return pthread_cond_wait(cond, mutex);
}
