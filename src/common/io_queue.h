/*
 * File operations for a thread that must not hang with the file system. They run in order on the
 * queue's thread, and the caller waits only for a limited time. One thread at a time may use a queue.
 */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#define IO_QUEUE_MAX_BYTES ((size_t)4 << 20) /* of the tasks that wait */

struct io_queue;

/* Gets a copy of the data. It may outlive the caller and the queue, so it must use nothing of theirs. */
typedef int (*io_task_fn)(const void *data);

int io_queue_new(struct io_queue **ret);
/* For a queue whose tasks a signal can interrupt, such as writes to a pipe. Call it before the first. */
void io_queue_set_interruptible(struct io_queue *q);
/* Whether any other queue of the process has a task, also a freed one. An exec would wait for it. */
bool io_queues_are_busy(void);
/* Does not wait for tasks: the thread ends after the last one. Accepts NULL and returns NULL. */
struct io_queue *io_queue_free(struct io_queue *q);

/*
 * Returns the result of fn, or -EINPROGRESS if that has not ended within wait_ms. Behind an earlier
 * task it does not wait at all. With -ENOBUFS and -ENOMEM, fn does not run.
 */
int io_queue_run(struct io_queue *q, io_task_fn fn, const void *data, size_t size,
		 unsigned wait_ms);
/* The same on a queue of its own. */
int io_queue_run_once(io_task_fn fn, const void *data, size_t size, unsigned wait_ms);
/* The result of the last task, 0 before the first, or -EINPROGRESS if one is left after wait_ms. */
int io_queue_wait(struct io_queue *q, unsigned wait_ms);
