/* Asks the service of a pool for its state, without any effect on leadership. */
#pragma once

#include "common/uuid.h"
#include "health/pool_probe.h"

#define SRV_POOL_QUERY_REQUEST_MS 8000

struct ctl_client;
struct har_harness;
struct rpc_server;
struct srv_db;
struct srv_poolquery;

/* All borrowed. */
struct srv_poolquery_deps {
	struct ctl_client  *client;
	struct har_harness *harness;
	struct srv_db      *database;
};

int srv_poolquery_new(const struct srv_poolquery_deps *deps, struct srv_poolquery **ret);
int srv_poolquery_register(struct srv_poolquery *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_poolquery_free() after. Both accept NULL. */
void                  srv_poolquery_detach(struct srv_poolquery *s);
struct srv_poolquery *srv_poolquery_free(struct srv_poolquery *s);

typedef void (*srv_pool_query_cb)(void *arg);

/* A probe on its way. The caller zeroes it once, may reuse it, and touches only the probe. */
struct srv_pool_query {
	struct health_pool_probe *probe; /* NULL: none runs */

	struct srv_poolquery *owner;
	struct uuid           pool;
	srv_pool_query_cb     done;
	void                 *arg;
	struct har_call      *call;
	/* While no engine runs here, the requests go through the hosts of the service ranks. */
	struct ctl_call *relay;
	char             relay_method[32];
	size_t           relay_index;    /* in the service ranks; stays with a host that answers */
	size_t           relay_failures; /* of the current request */
};

/*
 * facts is a mask of enum health_pool_facts. done runs when no request is left, possibly before this
 * returns. The probe is NULL without memory, or if the database lacks the pool.
 */
void srv_pool_query_start(struct srv_pool_query *q, struct srv_poolquery *s,
			  const struct uuid *pool, unsigned facts, srv_pool_query_cb done,
			  void *arg);
/* Sends what was added to the probe; done runs again. */
void srv_pool_query_continue(struct srv_pool_query *q);
/* Frees the probe, without a callback. */
void srv_pool_query_cancel(struct srv_pool_query *q);
