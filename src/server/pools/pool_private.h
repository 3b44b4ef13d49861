/*
 * Requests about pools (ms-pools.md): what the files pool_*.c and mgmt_pool*.c offer each other.
 *
 * Each request is a struct with one place where it ends. How it failed is a struct rpc_status,
 * because the caller may have to be told a fault, a DAOS status or "no such pool".
 */
#pragma once

#include "common/pool_prop.h"
#include "mgmt/mgmt.pb-c.h"
#include "server/server_private.h"

/* Of one dRPC that pool services are given, and of what the leader starts by itself. */
#define SRV_POOL_TIME_MS   (5 * 60 * 1000ULL)
#define SRV_CREATE_TIME_MS (10 * 60 * 1000ULL)

/* ---- pool_engine.c ---- */

/*
 * err 0: resp is the engine's answer, borrowed and writable; its status may be a failure all the same.
 * Otherwise f says why; -EAGAIN: no engine of this host could take it, so nothing was begun.
 */
typedef void (*srv_engine_cb)(int err, const struct fault *f, ProtobufCMessage *resp, void *arg);
struct srv_engine_request;
/*
 * Calls an engine of this host for a pool. A leader without an engine that could be asked gives its
 * leadership to another replica. If this fails cb never runs. *ret (may be NULL) is valid until cb has run.
 */
int srv_engine_call(struct srv_server *s, enum drpc_mgmt_method method, const ProtobufCMessage *req,
		    const ProtobufCMessageDescriptor *resp, uint64_t time_ms, srv_engine_cb cb,
		    void *arg, struct srv_engine_request **ret);
/* Ends it without the callback. What the engine has begun it may go on with. */
void srv_engine_cancel(struct srv_engine_request *r);

/*
 * n messages of that size, to be initialised, behind the list that a response wants; free() it. NULL
 * without memory.
 */
void *srv_make_rows(size_t n, size_t size);
/* Field `status` of an answer; 0 when it has none. */
int32_t srv_pool_status(const ProtobufCMessage *resp);
/* The failure that an answer with a status other than 0 stands for, with the engine's reason. */
void srv_pool_failure(const ProtobufCMessage *resp, struct rpc_status *ret);
/* Refuses an ACL that no engine would accept, with DER_INVAL and the reason in *ret. */
int srv_pool_check_acl(char *const *entries, size_t n, struct rpc_status *ret);
/* A copy that is freed with protobuf_c_message_free_unpacked(); NULL without memory. */
ProtobufCMessage *srv_dup_message(const ProtobufCMessage *msg);
/* Replaces a string, or a list of numbers, of a message that was unpacked or made by the above. */
int srv_set_text(char **field, const char *value);
int srv_set_ranks(uint32_t **field, size_t *n_field, const uint32_t *ranks, size_t n);

/* The error of a database change that did not happen, as a client is told. */
void srv_db_status(const struct srv_server *s, int err, const struct fault *f,
		   struct rpc_status *ret);
/* An errno with the fault that goes with it, which may not be set. */
void srv_error_status(int err, struct fault *f, struct rpc_status *ret);

/* ---- pool_lock.c: one operation a pool at a time, on the leader, in memory ---- */

/* Fault 402 when it is taken. */
int  srv_pool_lock(struct srv_server *s, const struct uuid *pool, struct fault *f);
void srv_pool_unlock(struct srv_server *s, const struct uuid *pool);
bool srv_pool_is_locked(const struct srv_server *s, const struct uuid *pool);

/* ---- pool_call.c: requests that the pool service answers ---- */

/* failed is NULL when there is an answer; its status is 0 then. Both borrowed, the answer writable. */
typedef void (*srv_pool_cb)(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg);

struct srv_pool_opts {
	const char             *method; /* "PoolQuery" */
	const ProtobufCMessage *req;    /* copied */
	bool                    locked; /* the pool's lock is the caller's already */
	uint64_t                time_ms;
	struct rpc_call *caller; /* that cb answers: gone, it ends what only reads. May be NULL */
	srv_pool_cb      cb;
	void            *arg;
};
/*
 * Resolves the pool, fills the request in and has it answered by the pool's service. If this fails
 * *ret says why and cb never runs.
 */
int srv_pool_call(struct srv_server *s, const struct srv_pool_opts *o, struct rpc_status *ret);
/* The handler of every gRPC method that is nothing but that. */
void srv_pool_forward(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/*
 * The UUID an id stands for, a UUID or a label. A UUID need not be a pool's. If this fails *ret says
 * why.
 */
int srv_pool_resolve(const struct srv_server *s, const char *id, struct uuid *uuid,
		     struct rpc_status *ret);

/* ---- pool_destroy.c ---- */

struct srv_destroy_opts {
	struct uuid pool;
	const char *sys; /* as the request has it, copied; NULL: the system's name */
	bool        force;
	bool        recursive;
	bool        locked; /* the pool's lock is the caller's already */
	uint64_t    time_ms;
	/* failed is NULL when the pool is gone. */
	void (*cb)(const struct rpc_status *failed, void *arg);
	void *arg;
};
/* Destroys a pool and then its record. If this fails *ret says why and cb never runs. */
int  srv_pool_destroy(struct srv_server *s, const struct srv_destroy_opts *o,
		      struct rpc_status *ret);
void srv_pool_destroy_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- pool_left.c: parts of destroyed pools on ranks that were away ---- */

/* Ranks of members that are not among these, as text to free. 0 or -ENOMEM. */
int srv_pool_absent(const struct srv_server *s, const uint32_t *ranks, size_t n, char **ret);
/* Writes down that these ranks have to be told. 0: nothing to write, cb never runs; 1: it will; or an error. */
int srv_pool_note_left(struct srv_server *s, const struct uuid *pool, const char *ranks,
		       sys_done_cb cb, void *arg);
/* Whether a rank of the group still has to be told. */
bool srv_pool_is_left(const struct srv_server *s, const struct uuid *pool);
/* The leader tells those that are back; others do nothing. */
void srv_pool_check_left(struct srv_server *s);

/* ---- pool_walk.c: requests on several pools, one after the other ---- */

struct srv_walk_step {
	const char       *method;
	char             *pool;
	uint32_t          rank; /* for the owner */
	ProtobufCMessage *req;
};

struct srv_walk_opts {
	/* Through the management service, as a client: it repeats what is busy. Else at the engine. */
	bool     relayed;
	uint64_t time_ms;
	/* A step's outcome, as of srv_pool_call(); a negative errno ends the walk with failed. */
	int (*each)(const struct srv_walk_step *step, const struct rpc_status *failed,
		    const ProtobufCMessage *resp, void *arg);
	/* Once. failed is NULL when all steps were taken. The walk is gone afterwards. */
	void (*done)(const struct rpc_status *failed, void *arg);
	void *arg;
};

struct srv_walk;
/* NULL without memory. */
struct srv_walk *srv_walk_new(struct srv_server *s, const struct srv_walk_opts *o);
/* Of one that was not started. */
struct srv_walk *srv_walk_free(struct srv_walk *w);
int srv_walk_add(struct srv_walk *w, const char *method, const char *pool, uint32_t rank,
		 const ProtobufCMessage *req);
/* If this fails w is freed and no callback runs. */
int srv_walk_start_take(struct srv_walk *w);
/* Labels, or UUIDs, of the pools that are ready, sorted; borrowed texts in an array to free. */
int srv_pool_names(const struct srv_server *s, const char ***ret, size_t *ret_n);

/*
 * Which of `ranks` pools have enabled, or disabled: a query to each pool. found has one entry a pool that has
 * any, sorted by name.
 */
struct srv_pool_ranks {
	char     *pool;
	uint32_t *ranks;
	size_t    n;
};
struct srv_found_ranks {
	VEC(struct srv_pool_ranks) list;
	VEC(struct srv_pool_ranks) unknown; /* pools that gave no answer, with all ranks asked about */
	char unasked[SYS_POOL_LABEL_MAX + 1]; /* a pool whose service gave no ranks; "": none */
};
typedef void (*srv_ranks_cb)(const struct rpc_status *failed, const struct srv_found_ranks *found,
			     void *arg);
int srv_pool_find_ranks(struct srv_server *s, const uint32_t *ranks, size_t n, bool enabled,
			uint64_t time_ms, srv_ranks_cb cb, void *arg);

/* The same for a drain or a reintegration: also ranks that hold values, or that are draining. */
int srv_pool_find_drain_ranks(struct srv_server *s, const uint32_t *ranks, size_t n, bool reint,
			      uint64_t time_ms, srv_ranks_cb cb, void *arg);

/* ---- pool_leader.c ---- */

int  srv_pools_init(struct srv_server *s);
void srv_pools_fini(struct srv_server *s);
/* The first engine of this host that is ready, or NULL. */
struct har_instance *srv_ready_engine(const struct srv_server *s);
/* A pool's service tells its ranks. */
void srv_pool_reported(struct srv_server *s, const struct srv_event *e);
/*
 * Cleans up pools whose creation or destruction nobody ends; only the leader does anything. all: those in
 * Destroying too, else only creations known to be without an owner.
 */
void srv_pools_check(struct srv_server *s, bool all);

/* ---- upcall_pools.c ---- */

void srv_upcall_get_pool_svc(struct drpc_call *call, void *arg);
void srv_upcall_find_label(struct drpc_call *call, void *arg);
void srv_upcall_list_pools(struct drpc_call *call, void *arg);
void srv_upcall_check_list(struct drpc_call *call, void *arg);
void srv_upcall_check_register(struct drpc_call *call, void *arg);
void srv_upcall_check_deregister(struct drpc_call *call, void *arg);
void srv_upcall_get_props(struct drpc_call *call, void *arg);

/* ---- pool_prop.c, pool_evict.c ---- */

/* The pool property that a system property sets for all pools, or NULL. */
const struct pool_prop *srv_pool_prop_of(const char *sysprop);
/* A property with a number, from the text of the system property. */
int srv_pool_prop_make(const struct pool_prop *prop, const char *value, Mgmt__PoolProperty *ret);

void srv_pool_set_prop(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Handles that are to be ended are collected for a moment, one dRPC a pool. */
void srv_pool_evict(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- pool_create.c, pool_size.c ---- */

void srv_pool_create_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* What the size of a pool depends on besides the request: the first engine of this host. */
struct srv_size_env {
	bool     has_engines;
	bool     has_bdevs;
	bool     md_on_ssd;
	uint32_t targets;
};
/*
 * Turns total and ratio of a request, whose ranks are known, into bytes for each rank, and checks them
 * (ms-pools.md §4). Faults 604, 605, 619, or a plain one.
 */
int srv_pool_size(const struct srv_size_env *env, Mgmt__PoolCreateReq *req, struct fault *f);
