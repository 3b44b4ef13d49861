/* Keeps a signal pending while a daemon starts and has no handler for it yet. */
#pragma once

#include <signal.h>
#include <stdbool.h>

/* For the calling thread. */
static inline void
signal_set_blocked(int signum, bool blocked)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, signum);
	(void)pthread_sigmask(blocked ? SIG_BLOCK : SIG_UNBLOCK, &set, NULL); /* valid arguments */
}
