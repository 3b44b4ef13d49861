/* Every request that only reads a listed pool. None has an effect on leadership. */
#pragma once

#include "common/uuid.h"
#include "harness/harness.h"
#include "health/pool_probe.h"

#define SRV_POOL_QUERY_REQUEST_MS 8000

struct ctl_client;
struct rpc_server;
struct srv_db;
struct srv_events;
struct srv_host;
struct srv_poolquery;

/* All borrowed. */
struct srv_poolquery_deps {
	const struct srv_host *host;
	struct ctl_client     *client;
	struct har_harness    *harness;
	struct srv_events     *events;
	struct srv_db         *database;
};

/* *ret is set also when this fails later than its allocation. */
int srv_poolquery_new(const struct srv_poolquery_deps *deps, struct srv_poolquery **ret);
int srv_poolquery_register(struct srv_poolquery *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_poolquery_free() after. Both accept NULL. */
void                  srv_poolquery_detach(struct srv_poolquery *s);
struct srv_poolquery *srv_poolquery_free(struct srv_poolquery *s);

/* Each has a queue of its own, and the queues take turns. */
enum srv_asker {
	SRV_ASKER_COMMAND,
	SRV_ASKER_HEALTH,
	SRV_ASKER_REFRESH, /* a request for health facts that needs new answers */
	SRV_ASKER_MAINTENANCE,
	SRV_ASKER_BACKGROUND,
	_SRV_ASKER_MAX
};

/*
 * As har_harness_call(), for a PoolQuery, PoolQueryTarget, PoolGetProp, PoolGetACL or ListContainers
 * with the pool's UUID and service ranks. It may be called at any rate. A request that needs a rank
 * that stays down ends with FAULT_SERVER_POOL_INVALID_RANKS.
 */
struct srv_pool_read;
int srv_pool_read_start(struct srv_poolquery *s, const ProtobufCMessage *req, uint64_t time_ms,
			har_reply_cb cb, void *arg, struct srv_pool_read **ret);
/* Ends it without the callback. Accepts NULL. */
void srv_pool_read_cancel(struct srv_pool_read *r);
/* Gets each successful PoolGetProp before its reader does. It is no older than asked_ms. */
typedef void (*srv_properties_fn)(const struct uuid *pool, const Mgmt__PoolGetPropResp *resp,
				  uint64_t asked_ms, void *arg);
/* There is one subscriber. */
void srv_poolquery_on_properties(struct srv_poolquery *s, srv_properties_fn fn, void *arg);
/* A request that may have changed the pool has ended, so earlier answers serve no later read. */
void srv_poolquery_note_change(struct srv_poolquery *s, const struct uuid *uuid);
/* When that last happened; 0: not since this server has read the pool. */
uint64_t srv_poolquery_changed_ms(const struct srv_poolquery *s, const struct uuid *uuid);
/* Whether queries have long had no answer, although no rank of the pool is known to be down. */
bool srv_poolquery_is_silent(struct srv_poolquery *s, const struct uuid *uuid);
/* Whether, by its latest map, a rebuild has begun in the pool, and the pool has any of the ranks. */
bool srv_poolquery_rebuilds_on(struct srv_poolquery *s, const struct uuid *uuid,
			       const struct rank_set *ranks);

typedef void (*srv_pool_query_cb)(void *arg);

struct srv_pool_query_opts {
	unsigned               facts;     /* a mask of enum health_pool_facts */
	const struct rank_set *returning; /* may be NULL; see health_pool_probe_returning() */
	enum srv_asker         asker;
	/* Any answer that was requested after this time serves. Times are the loop's. */
	uint64_t map_since_ms, rest_since_ms;
	/* It runs when no request is left, possibly before the start returns. */
	srv_pool_query_cb done;
	void             *arg;
};

/* A probe on its way. The caller zeroes it once, may reuse it, and changes only the probe. */
struct srv_pool_query {
	struct health_pool_probe *probe; /* NULL: none runs */

	struct srv_poolquery      *owner;
	struct uuid                pool;
	struct srv_pool_query_opts opts;
	uint64_t                   answered_ms; /* of its latest request; 0: none yet */
	bool                       shared;      /* the poller has seen its map */
	struct srv_pool_read      *call;
};

/* The probe is NULL without memory, or if the database lacks the pool. */
void srv_pool_query_start(struct srv_pool_query *q, struct srv_poolquery *s,
			  const struct uuid *pool, const struct srv_pool_query_opts *opts);
/* Whether it still waits for its first turn, so that the pool has not been asked. */
bool srv_pool_query_is_queued(const struct srv_pool_query *q);
/* For such a query: it keeps its place in the queue, and takes only answers requested from now on. */
void srv_pool_query_renew(struct srv_pool_query *q);
/* When a request was last sent or answered for it. While it waits, when its queue last advanced. */
uint64_t srv_pool_query_progress_ms(const struct srv_pool_query *q);
/* Sends what was added to the probe; done runs again. */
void srv_pool_query_continue(struct srv_pool_query *q);
/* Frees the probe, without a callback. */
void srv_pool_query_cancel(struct srv_pool_query *q);

/*
 * Gets the maps that any query on the leader reads from a pool of upstream's engine. The poller
 * queries each pool that has had no answer for some seconds. If fn returns true, it is called again
 * with the latest map, the properties and the containers: `detailed`. Only those calls are in order.
 */
typedef bool (*srv_map_observer_fn)(const struct uuid *pool, const Health__PoolStatus *status,
				    bool detailed, void *arg);
void srv_poolquery_subscribe(struct srv_poolquery *s, srv_map_observer_fn fn, void *arg);
/* The pool's map is about to change, so the poller reads it now. */
void srv_poolquery_poll(struct srv_poolquery *s, const struct uuid *uuid);

/*
 * The poller's latest answer from the pool, of any age, with the properties but without the space.
 * NULL if it has none. It is valid until the caller returns to the loop.
 */
Health__PoolStatus *srv_poolquery_last_status(struct srv_poolquery *s, const struct uuid *uuid,
					      uint64_t *ret_asked_ms);

struct srv_whole_map {
	struct rank_set used;
	uint32_t        rd_fac;
	uint64_t        asked_ms;
};
/*
 * The pool's latest map, if the pool then had its full redundancy and moved no data. Otherwise NULL,
 * as after a request to change the map. It is valid until the caller returns to the loop.
 */
const struct srv_whole_map *srv_poolquery_whole_map(struct srv_poolquery *s,
						    const struct uuid    *uuid);

/* ---- connected clients, on upstream's engine ---- */

struct rpc_call;
struct sys_db;
struct sys_pool;

typedef void (*srv_clients_cb)(bool has_clients, void *arg);
/* Asks the hosts of the pool's service. cb runs later, unless this fails. A silent host has none. */
int srv_search_clients(struct ctl_client *client, const struct sys_db *db,
		       const struct sys_pool *pool, srv_clients_cb cb, void *arg);
/* PlanSvc.GetPoolHandles, which those hosts answer. `arg` is the struct har_harness. */
void srv_get_pool_handles(struct rpc_call *call, const ProtobufCMessage *msg, void *arg);
