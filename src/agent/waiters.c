/* Waking the requests that wait for an operation. */
#include "agent/waiters_private.h"

void
agent_waiters_wake(struct agent_waiters *list, int32_t status)
{
	struct agent_waiters due = TAILQ_HEAD_INITIALIZER(due);
	struct agent_waiter *w;

	TAILQ_CONCAT(&due, list, link);
	while ((w = TAILQ_FIRST(&due)) != NULL) {
		TAILQ_REMOVE(&due, w, link);
		w->wake(w, status);
	}
}
