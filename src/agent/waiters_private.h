/* Requests that wait for one shared operation. */
#pragma once

#include <sys/queue.h>

#include "common/util.h"

/* A status that no DAOS error describes; the client gets the dRPC status FAILURE. */
#define AGENT_FAILURE 1

struct agent_waiter {
	/* status: 0, a negative DAOS error or AGENT_FAILURE. May free the waiter. */
	void (*wake)(struct agent_waiter *w, int32_t status);
	TAILQ_ENTRY(agent_waiter) link;
};
TAILQ_HEAD(agent_waiters, agent_waiter);

/* Empties the list and wakes those that were in it, in order. */
void agent_waiters_wake(struct agent_waiters *list, int32_t status);
