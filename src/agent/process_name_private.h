/*
 * The base name of a process's first argument. Reading it touches that process's memory and can
 * block for good, so it runs on a thread, and each user gets one thread at a time.
 */
#pragma once

#include "agent/process_private.h"
#include "agent/waiters_private.h"

struct agent_name_lookup {
	struct agent_waiter *waiter; /* woken with status 0 */
	pid_t                pid;
	uid_t                uid;
	char                 name[AGENT_PROCESS_NAME_MAX]; /* the result; "" if unknown */

	struct agent_name_queue *queue;
	TAILQ_ENTRY(agent_name_lookup) link;
};

struct agent_name_queue {
	struct loop *loop;
	TAILQ_HEAD(, agent_name_lookup) lookups; /* the first of each user is running */
};

/* The queue needs no clean-up, but must outlive loop_drain(). */
void agent_name_queue_init(struct agent_name_queue *q, struct loop *loop);
/* Starts a lookup whose waiter, pid and uid are set. */
void agent_name_queue_add(struct agent_name_queue *q, struct agent_name_lookup *lookup);
