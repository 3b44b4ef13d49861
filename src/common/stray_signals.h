/* Keeps a daemon alive when it gets a signal that it has no use for. */
#pragma once

#include <signal.h>

#include "common/util.h"

/* A handler may be installed afterwards. An ignored signal stays ignored across exec(). */
static inline void
signal_ignore_stray(void)
{
	static const int signals[] = {SIGALRM, SIGIO,   SIGPROF,   SIGPWR,  SIGSTKFLT,
				      SIGUSR1, SIGUSR2, SIGVTALRM, SIGXCPU, SIGXFSZ};

	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		(void)signal(signals[i], SIG_IGN); /* the arguments are valid */
	for (int signum = SIGRTMIN; signum <= SIGRTMAX; signum++)
		(void)signal(signum, SIG_IGN); /* valgrind keeps one for itself */
}
