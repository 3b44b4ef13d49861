/* The state of the module, and what its files offer each other. */
#pragma once

#include "common/vec.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/poolhistory/poolhistory.h"
#include "server/poolquery/poolquery.h"

struct srv_poolhistory {
	struct srv_poolhistory_deps deps;
	bool                        detached;

	/* store.c */
	VEC(struct srv_history_write *) writes; /* that are not committed yet, oldest first */
	bool pruning;
};

/* ---- module.c ---- */

/* NULL unless the database runs. */
struct sys_db *srv_poolhistory_db(const struct srv_poolhistory *s);

/* ---- store.c ---- */

bool srv_poolhistory_differs(const struct srv_poolhistory *s, const struct uuid *pool,
			     const Health__PoolHistory *history);
/* Reads return it at once. If the commit fails, they return the stored one again. */
int srv_poolhistory_write(struct srv_poolhistory *s, const struct uuid *pool,
			  const Health__PoolHistory *history);
/* Removes the histories of pools that the database no longer has. */
void srv_poolhistory_prune(struct srv_poolhistory *s);
void srv_acknowledge_pool(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- watch.c ---- */

int srv_watch_init(struct srv_poolhistory *s);
