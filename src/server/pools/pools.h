/* Pool requests (ms-pools.md), and what system commands and the checker need of pools. */
#pragma once

#include "common/engine_faults.h"
#include "common/pool_prop.h"
#include "common/ranks.h"
#include "common/uuid.h"
#include "common/vec.h"
#include "drpc/drpc.h"
#include "mgmt/mgmt.pb-c.h"
#include "rpc/rpc.h"
#include "server/events/event.h"
#include "system/system.h"

struct ctl_client;
struct drpc_server;
struct har_harness;
struct rpc_server;
struct srv_db;
struct srv_engines;
struct srv_group;
struct srv_host;
struct srv_names;
struct srv_poolquery;
struct srv_pools;
struct srv_releases;
struct sys_host_view;

/* All borrowed. */
struct srv_pools_deps {
	const struct srv_host *host;
	struct ctl_client     *client;
	struct srv_names      *names;
	struct srv_engines    *engines;
	struct har_harness    *harness;
	struct srv_db         *database;
	struct srv_runner     *runner;
	struct srv_group      *group;
	struct srv_poolquery  *poolquery;
};

int srv_pools_new(const struct srv_pools_deps *deps, struct srv_pools **ret);
int srv_pools_register(struct srv_pools *s, struct rpc_server *rpc, struct drpc_server *drpc);
/* Call it before the loop is freed, and srv_pools_free() after. Both accept NULL. */
void              srv_pools_detach(struct srv_pools *s);
struct srv_pools *srv_pools_free(struct srv_pools *s);

/* Borrowed. */
struct srv_releases *srv_pools_releases(const struct srv_pools *s);

/* srv_pool_id_resolve() with this server's database. Only for an id that a client has sent. */
int srv_pool_resolve(const struct srv_pools *s, const char *id, struct uuid *uuid,
		     struct rpc_status *ret);
/* What a request is about to do to a pool, as far as the pool's history has to know it. */
struct srv_pool_intent {
	struct uuid pool;
	uint32_t    rank;        /* DAOS_RANK_NIL unless it drains, excludes or reintegrates one */
	bool        is_drain;    /* otherwise the rank is no longer drained on purpose */
	bool        was_drained; /* begin() sets it if an earlier request has drained the rank */
	bool        is_return;   /* a reintegration */
	uint32_t    faults;      /* enum engine_fault: those that it may trigger */
	uint64_t    time_ms;     /* wall clock */
	void       *undo_state;  /* the recorder's, from begin() to end() */
	/* Of an extension, or NULL: its ranks, and those that the pool uses. Only begin() reads them. */
	const struct rank_set *added, *used;
};
struct srv_pool_recorder {
	/* 0: nothing has to be stored; 1: cb, if any, runs after the commit; or a negative errno. */
	int (*begin)(struct srv_pool_intent *intent, sys_done_cb cb, void *cb_arg, void *arg);
	/* Follows every begin(). It withdraws a request that has certainly had no effect. */
	void (*end)(struct srv_pool_intent *intent, bool may_have_effect, void *arg);
	void *arg;
};
/* server/poolhistory does that. Call it before a request can arrive. */
void srv_pools_set_recorder(struct srv_pools *s, const struct srv_pool_recorder *recorder);
/* Logs and records that risk. A change of the pool's map that is requested later waits for the commit. */
void srv_pools_warn_of_wrong_blocks(struct srv_pools *s, const struct uuid *pool);
/* Asks all hosts for their recent writes. cb runs once, later; if this fails, never. */
typedef void (*srv_writes_cb)(const struct sys_host_view *hosts, size_t n, void *arg);
typedef int (*srv_writes_poll_fn)(srv_writes_cb cb, void *cb_arg, void *arg);
/* server/availability does that. Call it before a request can arrive. */
void srv_pools_set_writes_poller(struct srv_pools *s, srv_writes_poll_fn fn, void *arg);
int  srv_pools_poll_hosts(struct srv_pools *s, srv_writes_cb cb, void *arg);
/* The DAOS status of the leader's own reintegration of a rank that would skip objects. */
#define SRV_POOL_RANK_LEADS (-DER_NOTAPPLICABLE)
/* What an administrator's request does with its ranks. */
enum srv_pool_move {
	SRV_POOL_PLACE,
	SRV_POOL_PLACE_ANYWHERE, /* the ranks are candidates */
	SRV_POOL_LEAVE,
	SRV_POOL_REINTEGRATE,
	SRV_ALL_POOLS_DRAIN,
	SRV_ALL_POOLS_REINTEGRATE,
};
/* Leaves in *ranks those that the request may use, or fails with the refusal in f. */
typedef int (*srv_pool_admit_fn)(enum srv_pool_move move, struct rank_set *ranks, struct fault *f,
				 void *arg);
/* server/availability decides that. Call it before a request can arrive. */
void srv_pools_set_admission(struct srv_pools *s, srv_pool_admit_fn fn, void *arg);
/* Where a pool's files are, as far as the hosts have answered. */
struct srv_pool_location {
	struct rank_set ranks;
	struct rank_set service; /* those that may have a replica of its service */
};
/* Runs once, later. */
typedef void (*srv_pool_located_cb)(const struct srv_pool_location *found, void *arg);
/* Asks all hosts. If it fails cb never runs. */
typedef int (*srv_pool_locate_fn)(const struct uuid *pool, srv_pool_located_cb cb, void *cb_arg,
				  void *arg);
/* server/health does that. Call it before a request can arrive. */
void srv_pools_set_locator(struct srv_pools *s, srv_pool_locate_fn fn, void *arg);
/*
 * From what the hosts have last reported. -EEXIST: one has a shard of the pool, which the database
 * does not account for; -EAGAIN: one of `ranks` has no recent report; 0: neither.
 */
typedef int (*srv_pool_strays_fn)(const struct uuid *pool, const struct rank_set *ranks, void *arg);
/* server/health answers that too. */
void srv_pools_set_stray_finder(struct srv_pools *s, srv_pool_strays_fn fn, void *arg);
/*
 * On the leader: imports a pool under its own label. While one of its ranks is missing, the record gets
 * no sizes; a later call adds them. failed is NULL on success. If this fails cb never runs.
 */
typedef void (*srv_import_cb)(const struct uuid *pool, const struct rpc_status *failed, void *arg);
int srv_pool_relist(struct srv_pools *s, struct uuid pool, const struct srv_pool_location *found,
		    srv_import_cb cb, void *arg);
/* The pool property that a system property sets for all pools, or NULL. */
const struct pool_prop *srv_pool_prop_of(const char *sysprop);
/* A property with a number, from the text of the system property. */
int srv_pool_prop_make(const struct pool_prop *prop, const char *value, Mgmt__PoolProperty *ret);
/* -EPERM if these properties turn scrubbing on, and that can crash the engines. */
int srv_pool_check_scrubbing(const struct srv_pools *s, Mgmt__PoolProperty *const *props, size_t n,
			     struct fault *f);

/* ---- pool_lock.c: running creations and destructions ---- */

/* The time since the record was last changed. */
uint64_t srv_pool_record_age_ms(const struct srv_pools *s, const struct sys_pool *p);
/*
 * Whether the pool's creation or destruction runs, and has not exceeded its time. Only the leader
 * knows its operations, so another server answers srv_pool_may_be_in_progress().
 */
bool srv_pool_is_in_progress(const struct srv_pools *s, const struct sys_pool *p);
/* Whether the record is unfinished, and so young that another server may be working on it. */
bool srv_pool_may_be_in_progress(const struct srv_pools *s, const struct sys_pool *p);

/*
 * Calls fn, until that fails, for each pool that may still become ready. A creation has read the
 * system's properties before its record is committed, so `record` can be NULL.
 */
typedef int (*srv_creation_fn)(const struct uuid *pool, const struct sys_pool *record, void *arg);
int srv_pools_each_creation(const struct srv_pools *s, srv_creation_fn fn, void *arg);

/* ---- pool_lock.c: one operation a pool at a time, on the leader, in memory ---- */

/* Fault 402 when it is taken. */
int  srv_pool_lock(struct srv_pools *s, const struct uuid *pool, struct fault *f);
void srv_pool_unlock(struct srv_pools *s, const struct uuid *pool);
bool srv_pool_is_locked(const struct srv_pools *s, const struct uuid *pool);
/* Notes the ranks that the locked pool is about to get. They must stay valid until it is unlocked. */
void srv_pool_expect_ranks(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
			   size_t n);
/* Adds those ranks of all pools to *out. No map shows them yet. -ENOMEM. */
int srv_pools_expected_ranks(const struct srv_pools *s, struct rank_set *out);
/*
 * Keeps the label from other pools until this one, which must be locked, is unlocked. Fault 609 if
 * another pool has reserved it, or if it spells the UUID of another pool. Call it before an engine or
 * the database gets the label.
 */
int srv_pool_reserve_label(struct srv_pools *s, const struct uuid *pool, const char *label,
			   struct fault *f);
/* fn runs when an operation that has reserved a label unlocks its pool. One subscriber. */
typedef void (*srv_label_released_fn)(const struct uuid *pool, const char *label, void *arg);
void srv_pools_on_label_released(struct srv_pools *s, srv_label_released_fn fn, void *arg);

/* ---- pool_steps.c: an int is the result of an operation's step ---- */

struct srv_op;
/* Waits for srv_pool_call(). If that cannot start, op->status says why. */
int srv_pool_step_call(struct srv_pools *s, struct srv_op *op, const char *method,
		       const ProtobufCMessage *req, uint64_t time_ms);
/* Waits for a struct srv_pool_location. If the hosts cannot be asked, op->status says why. */
int srv_pool_step_locate(struct srv_pools *s, struct srv_op *op, const struct uuid *pool);

/* ---- pool_prop.c: the label and the ranks that a pool's service gives as its own ---- */

struct srv_identity_request {
	Mgmt__PoolGetPropReq req;
	Mgmt__PoolProperty   label, service, *list[2];
};
/* ret->req borrows the pool and the ranks. */
void srv_identity_request_init(const struct srv_pools *s, const struct uuid *pool, uint32_t *ranks,
			       size_t n, struct srv_identity_request *ret);

struct srv_pool_identity {
	char     label[SYS_POOL_LABEL_MAX + 1]; /* "": it has no valid one */
	uint32_t replicas[SYS_POOL_REPLICAS_MAX];
	size_t   n_replicas; /* 0: the answer does not name them */
};
/* Takes the answer to any PoolGetProp. A query would only repeat the ranks of its request. */
struct srv_pool_identity srv_pool_identity_of(const Mgmt__PoolGetPropResp *resp);

/* ---- pool_engine.c ---- */

/*
 * err 0: resp is the engine's answer, borrowed and writable; its status may be a failure all the same.
 * Otherwise f says why; -EAGAIN: no engine of this host could take it, so nothing was started.
 */
typedef void (*srv_engine_cb)(int err, const struct fault *f, ProtobufCMessage *resp, void *arg);
struct srv_engine_request;
struct srv_runner;
/*
 * Calls an engine of this host for a pool. A leader without an engine that could be asked gives its
 * leadership to another replica. If this fails cb never runs. *ret (may be NULL) is valid until cb has run.
 */
int srv_engine_call(struct srv_pools *s, enum drpc_mgmt_method method, const ProtobufCMessage *req,
		    const ProtobufCMessageDescriptor *resp, uint64_t time_ms, srv_engine_cb cb,
		    void *arg, struct srv_engine_request **ret);
/* Ends it without the callback. The engine may continue what it has started. */
void srv_engine_cancel(struct srv_engine_request *r);
/* Field `status` of an answer; 0 when it has none. */
int32_t srv_pool_status(const ProtobufCMessage *resp);

/* ---- pool_walk.c: requests on several pools, one after the other ---- */

struct srv_walk_step {
	const char       *method;
	char             *pool; /* its name in results and messages */
	uint32_t          rank; /* for the owner */
	ProtobufCMessage *req;
	struct uuid       uuid;
};

struct srv_walk_opts {
	/* Through the management service, as a client: it repeats what is busy. Else at the engine. */
	bool     relayed;
	bool     only_checks; /* no pool is changed, and a step that passes has no answer */
	bool     forecasts;   /* relayed; each step is a PoolReintegrate, and gets its dry run */
	uint64_t time_ms;
	/*
	 * A step's outcome, as of srv_pool_call(); a negative errno ends the walk with failed. A step
	 * waits for its pool's creation, and has no outcome if the pool is destroyed meanwhile.
	 */
	int (*each)(const struct srv_walk_step *step, const struct rpc_status *failed,
		    const ProtobufCMessage *resp, void *arg);
	/* Once. failed is NULL when all steps were taken. The walk is gone afterwards. */
	void (*done)(const struct rpc_status *failed, void *arg);
	void *arg;
};

struct srv_walk;
/* NULL without memory. */
struct srv_walk *srv_walk_new(struct srv_pools *s, const struct srv_walk_opts *o);
/* Of one that was not started. */
struct srv_walk *srv_walk_free(struct srv_walk *w);
/* req must name the pool by its UUID, else -EINVAL. `pool` is only shown. */
int srv_walk_add(struct srv_walk *w, const char *method, const char *pool, uint32_t rank,
		 const ProtobufCMessage *req);
/* If this fails w is freed and no callback runs. */
int srv_walk_start_take(struct srv_walk *w);
/* The pools that are ready, sorted by sys_pool_name(); borrowed records in an array to free. */
int srv_ready_pools(const struct srv_pools *s, const struct sys_pool ***ret, size_t *ret_n);

/*
 * Which of `ranks` pools use (`enabled`), or have targets out on: a query to each pool. found has one entry a pool that has
 * any, sorted by name. Those that were being created on the ranks follow.
 */
struct srv_pool_ranks {
	char       *pool;
	uint32_t   *ranks;
	size_t      n;
	struct uuid uuid;
};
struct srv_found_ranks {
	VEC(struct srv_pool_ranks) list;
	/* pools that gave no answer, with all ranks asked about */
	VEC(struct srv_pool_ranks) unknown;
	char unasked[SYS_POOL_LABEL_MAX + 1]; /* a pool whose service gave no ranks; "": none */
	struct uuid unasked_uuid;
};
/* After a failure, found has only the pools that were asked until then. */
typedef void (*srv_ranks_cb)(const struct rpc_status *failed, const struct srv_found_ranks *found,
			     void *arg);
/* A srv_ranks_cb that resumes an operation, with `found` as the value. */
void srv_pool_step_on_ranks(const struct rpc_status *failed, const struct srv_found_ranks *found,
			    void *arg);

int srv_pool_find_ranks(struct srv_pools *s, const uint32_t *ranks, size_t n, bool enabled,
			uint64_t time_ms, srv_ranks_cb cb, void *arg);

/* Takes the ranks from the map, if the probe has read one. */
struct health_pool_probe;
void srv_pools_note_probe(struct srv_pools *s, const struct uuid *pool,
			  struct health_pool_probe *probe);
/* The ranks that the pool can have, until the next turn of the loop. NULL: they are not known. */
const struct rank_set *srv_pool_extent(const struct srv_pools *s, const struct uuid *pool);
/* The loop's time at which this leader began to create the pool; 0 if it has not. */
uint64_t srv_pool_created_ms(const struct srv_pools *s, const struct uuid *pool);
/* False if no pool can have any of the ranks. It asks nobody, and is true when in doubt. */
bool srv_pools_may_use(const struct srv_pools *s, const uint32_t *ranks, size_t n);
/* Whether this host has an engine through which it can ask the pools. */
bool srv_pools_can_be_asked(const struct srv_pools *s);

/* As srv_pool_find_ranks(), for a drain or a reintegration: also ranks that hold values, or that are draining. */
int srv_pool_find_drain_ranks(struct srv_pools *s, const uint32_t *ranks, size_t n, bool reint,
			      uint64_t time_ms, srv_ranks_cb cb, void *arg);
