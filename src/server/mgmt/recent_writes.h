/* What a kill of upstream's engine would put at risk, according to its metrics. */
#pragma once

#include "admin/liveness.pb-c.h"
#include "common/uuid.h"
#include "common/vec.h"

struct tm_reader;

struct srv_pool_updates {
	struct uuid           pool;
	Admin__PartialUpdates msg;
};

/* All zeroes: no writes. */
struct srv_recent_writes {
	uint64_t uncommitted;
	VEC(struct srv_pool_updates) pools;   /* those that had partial updates */
	VEC(Admin__PartialUpdates *) listing; /* of the message */
	Admin__RecentWrites msg;
};

/*
 * Walks all metrics, so it belongs on a worker thread. -ENODATA: the engine does not count its
 * transactions. -EBADMSG, -ENOMEM.
 */
int srv_recent_writes_read(struct tm_reader *reader, struct srv_recent_writes *ret);
/* The message points into `w`. NULL: out of memory. */
Admin__RecentWrites *srv_recent_writes_message(struct srv_recent_writes *w);
void                 srv_recent_writes_fini(struct srv_recent_writes *w);
