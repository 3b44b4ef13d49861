/* Children across exec(): they stay children of the process, and the next program watches them. */
#pragma once

#include "loop/loop.h"

#define LOOP_LINE_MAX_BYTES 8192
#define LOOP_READ_BYTES     4096

/* Output that was read from a pipe. The part from start to end has not been passed on. */
struct loop_child_buffer {
	uint32_t start;
	uint32_t end;
	char     data[LOOP_LINE_MAX_BYTES + LOOP_READ_BYTES];
};

/*
 * What only this process knows of a child. It is consistent at every instruction, so if it is in
 * shared memory, the next program can continue after a crash. A line may then be passed on twice.
 */
struct loop_child_memory {
	pid_t                    pid;    /* from the fork until loop_child_free(); otherwise 0 */
	pid_t                    waited; /* the last process that was, or is being, reaped */
	int                      status; /* of that process */
	struct loop_child_buffer buffers[2];
};

struct loop_child_stream {
	int         fd;      /* read end of the pipe; negative: closed */
	const void *partial; /* the start of a line that has no end yet */
	size_t      partial_len;
};

struct loop_child_state {
	pid_t                     pid;
	struct loop_child_stream  streams[2]; /* standard output, standard error */
	struct loop_child_memory *memory;     /* for the adoption; borrowed; may be NULL */
};

/* Like loop_child_start(). memory is borrowed. */
int loop_child_start_in(struct loop *l, const struct loop_child_opts *opts,
			struct loop_child_memory *memory, struct loop_child **ret);

/* Borrowed until the loop runs again. -ESRCH: the child has been reaped. */
int loop_child_describe(const struct loop_child *c, struct loop_child_state *ret);
/*
 * Watches a child that may have exited already. Of opts, only the callbacks are used. Takes the
 * descriptors, also on failure. A failure leaves the process alone. -ECHILD: it is not a child,
 * and the memory does not hold its exit status.
 */
int loop_child_adopt_take(struct loop *l, const struct loop_child_opts *opts,
			  const struct loop_child_state *state, struct loop_child **ret);
