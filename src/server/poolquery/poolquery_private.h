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

/* When a request was sent: the time, and the number of the latest read by then. */
struct srv_asked {
	uint64_t ms, after;
};

struct srv_stored_answer {
	struct srv_request request;
	struct srv_asked   asked;
	uint8_t           *body; /* NULL: there is none */
	size_t             len;
};

struct srv_known_pool {
	struct srv_poolquery      *owner;
	struct uuid                uuid;
	struct srv_shared_calls   *calls;
	size_t                     n_reads; /* that point here */
	Mgmt__PoolQueryResp       *map;     /* the latest, or NULL */
	uint64_t                   map_ms;
	uint64_t                   blocked_ms; /* since when a rank of it is down, or 0 */
	struct health_survey_cache survey;

	struct health_rebuild_activity rebuild_activity;
	struct health_rebuild_failures rebuild_failures;

	/* scheduler.c, forward.c */
	LIST_HEAD(, srv_pool_read) reads;
	struct srv_stored_answer answers[SRV_CALL_PROPERTIES + 1]; /* by kind */
	uint64_t                 changed_ms;
	size_t                   relay_index; /* of the service rank whose host answered last */
};

TAILQ_HEAD(srv_read_list, srv_pool_read);

struct srv_asker_state {
	struct srv_read_list queue;
	size_t               n_sent;
	uint64_t             answered_ms;
};

struct srv_scheduler {
	struct loop_timer     *timer;
	struct srv_asker_state askers[_SRV_ASKER_MAX];
	unsigned               turn;  /* the asker that is next */
	struct srv_read_list   known; /* a stored answer serves them */
	struct srv_read_list   sent;  /* those that have a place, oldest first */
	size_t                 n_sent;
	uint64_t               n_reads, n_before_answer;
};

struct srv_poolquery {
	struct srv_poolquery_deps deps;
	bool                      detached;
	VEC(struct srv_relay *) relays;

	struct srv_scheduler scheduler;

	/* reads.c */
	bool              knows_engine, engine_has_run, is_embedded;
	srv_properties_fn on_properties;
	void             *on_properties_arg;

	/* known_pools.c */
	VEC(struct srv_known_pool *) known; /* by UUID */
	struct loop_timer *sweep;
	size_t             n_records;
	uint32_t           group_version;
	uint64_t           group_changed_ms;
	uint32_t           running_checksum; /* of the ranks that may run */
	uint64_t           ranks_changed_ms; /* the group, those ranks, or a reported death */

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
/* As srv_pool_read_start(), for a read that has its turn. */
struct srv_sent_read;
int srv_read_send(struct srv_poolquery *s, const ProtobufCMessage *req, uint64_t time_ms,
		  har_reply_cb cb, void *arg, struct srv_sent_read **ret);
/* Both accept NULL. The second is har_call_release_place(). */
void srv_sent_read_cancel(struct srv_sent_read *r);
void srv_sent_read_release_place(struct srv_sent_read *r);

/* ---- scheduler.c ---- */

struct srv_read_opts {
	enum srv_asker asker;
	uint64_t       since_ms;  /* any answer that was requested after this time serves */
	uint64_t       time_ms;   /* 0: no limit */
	bool           continues; /* a probe that has had its turn */
	har_reply_cb   cb;
	void          *arg;
};

int srv_scheduler_init(struct srv_poolquery *s);
/* Fails all reads. */
void srv_scheduler_fini(struct srv_poolquery *s);
int  srv_pool_read_with(struct srv_poolquery *s, const ProtobufCMessage *req,
			const struct srv_read_opts *opts, struct srv_pool_read **ret);
/* These three are the parts of the functions for a query. */
bool     srv_pool_read_is_queued(const struct srv_pool_read *r);
void     srv_pool_read_renew(struct srv_pool_read *r);
uint64_t srv_pool_read_progress_ms(const struct srv_pool_read *r);
void     srv_stored_answer_fini(struct srv_stored_answer *a);

/* ---- forward.c ---- */

#define SRV_FORWARD_FAILED                                                                         \
	"no engine runs on the server that was asked, and no host of the pool's service "          \
	"answers for it"

/* Borrows the pool and the request. If this succeeds, cb runs once, later. */
struct srv_forward;
int srv_forward_start(struct srv_known_pool *pool, const ProtobufCMessage *req, har_reply_cb cb,
		      void *arg, struct srv_forward **ret);
/* Ends it without the callback. Accepts NULL. */
void srv_forward_cancel(struct srv_forward *x);

/* ---- relay.c ---- */

/* The handler of the methods Relay*. */
void srv_relay_pool_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Fails the requests that wait for an engine. */
void srv_relays_clear(struct srv_poolquery *s);
