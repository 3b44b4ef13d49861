/* The state of the module, and what its files offer each other. */
#pragma once

#include "common/vec.h"
#include "harness/harness.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/poolquery/poolquery.h"

struct srv_poolquery {
	struct srv_poolquery_deps deps;
	bool                      detached;
	VEC(struct srv_relay *) relays;

	/* poller.c */
	VEC(struct srv_polled_pool *) pools; /* by UUID, like the database's */
	struct loop_timer  *tick;
	bool                knows_engine, is_embedded;
	srv_map_observer_fn on_map;
	void               *on_map_arg;
};

/* ---- poller.c ---- */

int  srv_poller_init(struct srv_poolquery *s);
void srv_poller_fini(struct srv_poolquery *s);
/* A query has read this map. */
void srv_poller_share(struct srv_pool_query *q, const Health__PoolStatus *status);

/* ---- query.c ---- */

enum drpc_mgmt_method srv_pool_query_method(const ProtobufCMessage *request);

/* ---- relay.c ---- */

/* The handler of the methods Relay*. */
void srv_relay_pool_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Fails the requests that wait for an engine. */
void srv_relays_clear(struct srv_poolquery *s);
