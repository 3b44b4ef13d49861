/* The state of the module, and what its files offer each other. */
#pragma once

#include <sys/queue.h>

#include "common/vec.h"
#include "harness/harness.h"
#include "health/rebuild_failures.h"
#include "health/survey_cache.h"
#include "server/db/db.h"
#include "server/host/host.h"
#include "server/poolquery/poolquery.h"
#include "server/poolquery/shared_calls.h"

struct srv_known_pool {
	struct srv_poolquery      *owner;
	struct uuid                uuid;
	struct srv_shared_calls   *calls;
	size_t                     n_reads; /* that point here */
	Mgmt__PoolQueryResp       *map;     /* the latest, or NULL */
	uint64_t                   map_ms;
	uint64_t                   blocked_ms; /* since when a rank of it is down, or 0 */
	struct health_survey_cache survey;

	struct health_rebuild_failures rebuild_failures;
};

struct srv_poolquery {
	struct srv_poolquery_deps deps;
	bool                      detached;
	VEC(struct srv_relay *) relays;

	/* reads.c */
	TAILQ_HEAD(, srv_pool_read) reads;
	bool              knows_engine, engine_has_run, is_embedded;
	srv_properties_fn on_properties;
	void             *on_properties_arg;

	/* known_pools.c */
	VEC(struct srv_known_pool *) known; /* by UUID */
	struct loop_timer *sweep;
	size_t             n_records;
	uint32_t           group_version;
	uint64_t           group_changed_ms;

	/* poller.c */
	VEC(struct srv_polled_pool *) pools; /* by UUID, like the database's */
	struct loop_timer  *tick;
	srv_map_observer_fn on_map;
	void               *on_map_arg;
};

/* ---- poller.c ---- */

int  srv_poller_init(struct srv_poolquery *s);
void srv_poller_fini(struct srv_poolquery *s);
/* A query has read this map. */
void srv_poller_share(struct srv_pool_query *q, const Health__PoolStatus *status);

/* ---- known_pools.c ---- */

int  srv_known_pools_init(struct srv_poolquery *s);
void srv_known_pools_fini(struct srv_poolquery *s);
/* NULL unless this host's replica runs. */
const struct sys_db *srv_poolquery_db(const struct srv_poolquery *s);
/* False if the database says that the rank is down. */
bool srv_rank_may_run(uint32_t rank, const void *poolquery);
/* Without a read, a pool is valid until the caller returns to the loop. The second adds it. */
struct srv_known_pool *srv_known_pool_find(const struct srv_poolquery *s, const struct uuid *uuid);
struct srv_known_pool *srv_known_pool_get(struct srv_poolquery *s, const struct uuid *uuid);
/* body is a packed PoolQueryResp with all lists of ranks. */
void srv_known_pool_note_map(struct srv_known_pool *pool, const void *body, size_t len);
/* Compares the map with the members. *ret_down gets the ranks that block a query of the space. */
void srv_known_pool_update(struct srv_known_pool *pool, struct rank_set *ret_down);

/* ---- reads.c ---- */

bool srv_poolquery_is_embedded(struct srv_poolquery *s);
void srv_pool_reads_fail(struct srv_poolquery *s);

/* ---- relay.c ---- */

/* The handler of the methods Relay*. */
void srv_relay_pool_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Fails the requests that wait for an engine. */
void srv_relays_clear(struct srv_poolquery *s);
