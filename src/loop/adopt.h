/* Children across exec(): they stay children of the process, and the next program watches them. */
#pragma once

#include "loop/loop.h"

struct loop_child_stream {
	int         fd;      /* read end of the pipe; negative: closed */
	const void *partial; /* the start of a line that has no end yet */
	size_t      partial_len;
};

struct loop_child_state {
	pid_t                    pid;
	struct loop_child_stream streams[2]; /* standard output, standard error */
};

/* Borrowed until the loop runs again. -ESRCH: the child has been reaped. */
int loop_child_describe(const struct loop_child *c, struct loop_child_state *ret);
/*
 * Watches a child that may have exited already. Of opts, only the callbacks are used. Takes the
 * descriptors, also on failure. A failure leaves the process alone. -ECHILD: it is not a child.
 */
int loop_child_adopt_take(struct loop *l, const struct loop_child_opts *opts,
			  const struct loop_child_state *state, struct loop_child **ret);
