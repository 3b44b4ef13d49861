/* The state of the module, and what its files offer each other. */
#pragma once

#include "common/vec.h"
#include "harness/harness.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/poolhistory/poolhistory.h"
#include "server/poolquery/poolquery.h"

struct srv_watched_pool {
	struct srv_poolhistory *owner;
	struct uuid             uuid;
	bool                    ready;

	/* watch.c */
	struct srv_pool_query query;
	uint64_t              polled_ms;
	bool                  wants_details; /* the map has changed */
	bool                  single_copy;

	/* store.c */
	char    *unwritten; /* the attribute's value until latest_write has ended; else NULL */
	uint64_t latest_write;
};

struct srv_poolhistory {
	struct srv_poolhistory_deps deps;
	struct loop                *loop;
	bool                        detached;
	VEC(struct srv_watched_pool *) pools; /* by UUID, like the database's */

	/* store.c */
	uint64_t writes;

	/* watch.c */
	struct loop_timer *tick;
	bool               knows_engine, is_embedded;
};

/* ---- module.c ---- */

/* NULL unless the database runs. */
struct sys_db *srv_poolhistory_db(const struct srv_poolhistory *s);
/* Brings the table in line with the database. */
int srv_poolhistory_update(struct srv_poolhistory *s);
/* NULL: it is not in the table. */
struct srv_watched_pool *srv_poolhistory_find(const struct srv_poolhistory *s,
					      const struct uuid            *uuid);

/* ---- store.c ---- */

bool srv_poolhistory_differs(const struct srv_watched_pool *pool,
			     const Health__PoolHistory     *history);
/* Reads return it at once. If the commit fails, they return the stored one again. */
int srv_poolhistory_write(struct srv_watched_pool *pool, const Health__PoolHistory *history);
/* Removes the histories of pools that the database no longer has. */
void srv_poolhistory_prune(struct sys_db *db);
void srv_acknowledge_pool(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- watch.c ---- */

int srv_watch_init(struct srv_poolhistory *s);
