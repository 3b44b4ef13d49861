/*
 * The order of pool creations. A creation runs when no earlier one shares a rank, its label or its
 * UUID. So each rank creates one pool at a time, as with upstream's server, and none is starved.
 */
#pragma once

#include "common/ranks.h"
#include "common/vec.h"

#define SRV_QUEUE_RUNNING_MAX 8 /* each takes a connection to the leader's engine */
#define SRV_QUEUE_WAITING_MAX 256

struct srv_queue_entry {
	struct rank_set ranks; /* empty: the creation may choose any rank */
	const char     *label; /* both borrowed */
	const char     *uuid;
	void           *owner;
	bool            runs;
};

/* Borrowed entries, oldest first. */
struct srv_queue {
	VEC(struct srv_queue_entry *) entries;
};

/* e->runs says whether it may start at once. -ENOBUFS: too many wait already. -ENOMEM. */
int srv_queue_add(struct srv_queue *q, struct srv_queue_entry *e);
/* Does nothing if e is not in the queue. */
void srv_queue_remove(struct srv_queue *q, const struct srv_queue_entry *e);
/* Marks the oldest entry that may start now as running, and returns it. NULL if there is none. */
struct srv_queue_entry *srv_queue_start_next(struct srv_queue *q);
/* The newest entry that waits, or NULL. */
struct srv_queue_entry *srv_queue_last_waiting(const struct srv_queue *q);
