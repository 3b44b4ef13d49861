/*
 * Requests about pools (ms-pools.md): what the files pool_*.c and mgmt_pool*.c offer each other.
 *
 * A request with several steps is an operation (operation.h). How it failed is a struct rpc_status,
 * because the caller may have to be told a fault, a DAOS status or "no such pool".
 */
#pragma once

#include "common/ranks.h"
#include "harness/harness.h"
#include "health/facts.pb-c.h"
#include "server/db/db.h"
#include "server/group/group.h"
#include "server/host/host.h"
#include "server/operation/operation.h"
#include "server/pools/pool_guard.h"
#include "server/pools/pools.h"
#include "server/request/call.h"
#include "server/request/create_queue.h"
#include "server/request/message.h"
#include "server/request/pool_scope.h"
#include "server/space/rank_choice.h"
#include "server/space/space_advice.h"

/* Of one dRPC that pool services are given, and of what the leader starts by itself. */
#define SRV_POOL_TIME_MS   (5 * 60 * 1000ULL)
#define SRV_CREATE_TIME_MS (10 * 60 * 1000ULL)

struct srv_pool_lock {
	struct uuid pool;
	struct uuid id;
	uint64_t    taken_ms;                      /* wall clock */
	char        label[SYS_POOL_LABEL_MAX + 1]; /* reserved; "": none */
	/* The ranks that the request gives to the pool. They are the request's. */
	const uint32_t *added;
	size_t          n_added;
};

struct srv_pool_extent {
	struct uuid     pool;
	struct rank_set ranks;
	bool            is_whole; /* otherwise `ranks` may have only those of extensions */
	uint64_t created_ms;      /* when this leader asked an engine to create it; 0: it has not */
	bool     has_all_shards;  /* created in this term, so no other rank was given a shard */
	bool     has_record;      /* `ranks` has those of the record */
};

/* Notices whether anybody locks a pool, without keeping them from it. */
struct srv_pool_watch {
	struct uuid            pool;
	bool                   was_locked;
	struct srv_pool_watch *next;
};

struct srv_pools {
	/* Borrowed. */
	struct loop             *loop;
	const struct cfg_server *cfg;
	const struct srv_host   *host;
	struct ctl_client       *client;
	struct srv_names        *names;
	struct har_harness      *harness;
	struct srv_db           *database;
	struct srv_runner       *runner;
	struct srv_group        *group;
	struct srv_poolquery    *poolquery;

	struct srv_space    *space;
	struct srv_releases *releases;

	VEC(struct srv_pool_lock) locks;
	struct srv_pool_watch *watches;
	struct srv_queue       creates;
	struct srv_refusals    refusals;
	VEC(struct srv_eviction *) evictions; /* being collected, or under way */
	struct loop_timer *evict_timer;       /* made when first needed */
	bool               evict_soon;        /* it runs */
	struct loop_timer *check_timer;
	bool               orphans;        /* creations another leader began may be under way */
	VEC(struct srv_search *) searches; /* see pool_leader.c */
	bool               is_cleaning;    /* see pool_left.c */
	struct loop_timer *left_timer;
	bool               is_pruning;
	VEC(struct srv_props_call *) props_calls; /* oldest first; see upcall_pools.c */
	struct ctl_ms_call *props_request;
	srv_writes_poll_fn  poll_writes;
	void               *poll_writes_arg;
	srv_pool_admit_fn   admit;
	void               *admit_arg;
	srv_pool_locate_fn  locate;
	void               *locate_arg;
	srv_pool_strays_fn  find_strays;
	void               *find_strays_arg;
	VEC(struct srv_pool_extent) extents; /* by UUID */
	srv_label_released_fn    on_label_released;
	void                    *on_label_released_arg;
	struct srv_pool_recorder recorder;
};

/* ---- pool_call.c ---- */

/* Whether the request may use all of these ranks: 0, or a negative errno with the refusal in f. */
int srv_pool_admit(const struct srv_pools *s, enum srv_pool_move move, const uint32_t *ranks,
		   size_t n, struct fault *f);

/* ---- pool_extent.c ---- */

void srv_pool_note_creation(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
			    size_t n);
/* Call it before an engine is asked: a request that fails may still take effect. */
void srv_pool_note_extension(struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
			     size_t n);
/* Every rank that may have a shard of the pool, borrowed. NULL if that can be any rank. */
const struct rank_set *srv_pool_shard_ranks(const struct srv_pools *s, const struct uuid *pool);
/* The ranks of the record, and those that this leader has seen since. Borrowed; NULL without memory. */
const struct rank_set *srv_pool_known_ranks(struct srv_pools *s, const struct sys_pool *record);
/* A loop_fn on the module: another leader may have extended the pools. */
void srv_pool_forget_extents(void *arg);

/* ---- pool_engine.c ---- */

/* srv_engine_call() for a request that only reads a listed pool: see srv_pool_read_start(). */
int srv_engine_read(struct srv_pools *s, const ProtobufCMessage *req,
		    const ProtobufCMessageDescriptor *resp, uint64_t time_ms, srv_engine_cb cb,
		    void *arg, struct srv_engine_request **ret);
/* The first engine of this host that is ready, or NULL. */
struct har_instance *srv_ready_engine(const struct srv_pools *s);

/* The failure that an answer with a status other than 0 stands for, with the engine's reason. */
void srv_pool_failure(const ProtobufCMessage *resp, struct rpc_status *ret);
/* Refuses an ACL that no engine would accept, with DER_INVAL and the reason in *ret. */
int srv_pool_check_acl(char *const *entries, size_t n, struct rpc_status *ret);

/* Says that a held pool is kept, and which command deletes it. Returns -EEXIST. */
int srv_pool_refuse_held(const struct sys_pool *p, struct fault *f);

/* ---- pool_lock.c; pools.h has the lock itself ---- */

/* srv_pool_reserve_label(), but also fault 609 if another pool is listed with the label. */
int srv_pool_reserve_free_label(struct srv_pools *s, const struct uuid *pool, const char *label,
				struct fault *f);
/* Only the checks of that, for which the pool need not be locked. */
int srv_pool_check_free_label(const struct srv_pools *s, const struct uuid *pool, const char *label,
			      struct fault *f);
/* Fault 609 if the label of another pool spells the UUID, which would make that label ambiguous. */
int srv_pool_check_new_uuid(const struct srv_pools *s, const struct uuid *pool, struct fault *f);
/* For a read that may take long, and whose result needs the lock. w is in use until it is ended. */
void srv_pool_watch(struct srv_pools *s, const struct uuid *pool, struct srv_pool_watch *w);
/* Does nothing if w is not in use. */
void srv_pool_watch_end(struct srv_pools *s, struct srv_pool_watch *w);
/* Ends the watch and takes the lock. Fault 402 if anybody has had the lock meanwhile. */
int srv_pool_lock_watched(struct srv_pools *s, struct srv_pool_watch *w, struct fault *f);

/* ---- pool_call.c: requests that the pool service answers ---- */

/* failed is NULL when there is an answer; its status is 0 then. Both borrowed, the answer writable. */
typedef void (*srv_pool_cb)(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg);

struct srv_pool_opts {
	const char             *method; /* "PoolQuery" */
	const ProtobufCMessage *req;    /* copied */
	uint64_t                time_ms;
	struct rpc_call *caller; /* that cb answers: gone, it ends what only reads. May be NULL */
	srv_pool_cb      cb;
	void            *arg;
	bool             locks;      /* the pool, also if the method does not need that */
	bool             is_dry_run; /* of a PoolExclude, a PoolExtend or a PoolReintegrate */
};
/*
 * Resolves the pool, fills the request in and has it answered by the pool's service. If this fails
 * *ret says why and cb never runs.
 */
int srv_pool_call(struct srv_pools *s, const struct srv_pool_opts *o, struct rpc_status *ret);
/* The checks of srv_pool_call() alone. The pool is neither locked nor asked. */
int srv_pool_check_call(struct srv_pools *s, const char *method, const ProtobufCMessage *req,
			struct rpc_status *ret);
/*
 * For a copy of a request that has to wait, as its label may name another pool afterwards. An unknown
 * label stays. 0 or -ENOMEM.
 */
int srv_pool_name_by_uuid(const struct srv_pools *s, ProtobufCMessage *req);
/* A request that has passed the server's checks, and holds the pool's lock if it needs that. */
struct srv_pool_request;
/* The first half of srv_pool_call(), without the steps of a change of the map. */
int srv_pool_prepare(struct srv_pools *s, const struct srv_pool_opts *o,
		     struct srv_pool_request **ret, struct rpc_status *ret_failed);
/* The second half. If this fails, *ret says why and the callback never runs. */
int srv_pool_send_take(struct srv_pool_request *c, uint64_t time_ms, struct rpc_status *ret);
/* Of one that was not sent. Accepts NULL. */
void srv_pool_request_free(struct srv_pool_request *c);
/* Whether the method can only time out unless the rank that it names runs. */
bool srv_pool_method_needs_running_rank(const char *name);
/* Fails if most service ranks are down, which an engine notices only after a long wait. */
int srv_pool_check_quorum(const struct srv_pools *s, const struct sys_pool *p,
			  struct rpc_status *ret);
/* The handler of every gRPC method that is nothing but that. */
void srv_pool_forward(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* What DER_NO_HDL means when upstream's engine is to put a pool on further ranks. */
#define SRV_POOL_FAULTY_DRIVE_HINT                                                                 \
	"a rank with a faulty drive takes no new pool, so leave it out with --ranks; " MARK_FIX    \
	"find that rank: " CMD("dmg system health")

/* ---- pool_steps.c: an int is the result of a step ---- */

/* A srv_pool_cb that resumes the operation. */
void srv_pool_step_on_answer(const struct rpc_status *failed, ProtobufCMessage *resp, void *arg);
/* A `done` for srv_engine_call(): an answer with a status other than 0 fails too. */
int srv_pool_step_check_status(void *arg, const struct srv_outcome *outcome);
/*
 * Fails with the error of srv_engine_call(), for a change that is idempotent. If planned work has
 * stopped the engine, the client repeats the request.
 */
int srv_pool_step_fail_call(struct srv_pools *s, struct srv_op *op,
			    const struct srv_outcome *outcome);
/* Whether it is a drain, an extension or a reintegration. */
bool srv_pool_is_move(const ProtobufCMessage *req);
/* That of a drain, an exclusion or a reintegration; else DAOS_RANK_NIL. */
uint32_t srv_pool_rank_of(const ProtobufCMessage *req);
/* srv_releases_check() for a move, which names a listed pool. */
int srv_pool_check_releases(struct srv_pools *s, const ProtobufCMessage *req, bool is_routine,
			    sys_done_cb cb, void *arg);
/* A srv_pool_strays_fn for those of these ranks that are up, or for all that are up if n is 0. */
int srv_pool_find_strays(const struct srv_pools *s, const struct uuid *pool, const uint32_t *ranks,
			 size_t n);
/* Waits for srv_pool_note_left(), if that writes anything. */
int srv_pool_step_note_left(struct srv_pools *s, struct srv_op *op, const struct uuid *pool,
			    const char *ranks);
/*
 * Resumes parent with a Health__PoolStatus, or with no value if the pool gave no answer. If this
 * fails, parent is not resumed.
 */
int srv_pool_read_map(struct srv_pools *s, const char *pool, uint64_t time_ms,
		      struct srv_op *parent);

/* The committed history of a pool. The caller frees it. NULL without memory. */
Health__PoolHistory *srv_pool_history(const struct sys_db *db, const struct uuid *pool);

/* ---- pool_erasure.c ---- */

/* Starts a step that fails if a request for which srv_pool_is_move() holds would lose last copies. */
int srv_pool_step_check_erasure(struct srv_pools *s, struct srv_op *op, ProtobufCMessage *move);

/* ---- pool_reintegrate.c ---- */

/*
 * PoolReintegrate without the targets that the rank's drives rule out. It ends with DER_NVME_IO if
 * that leaves none. Without a caller it can end with SRV_POOL_RANK_LEADS. If this fails cb never runs.
 */
int srv_pool_reintegrate(struct srv_pools *s, const struct srv_pool_opts *o);

/* ---- pool_extend.c ---- */

/* PoolExtend, in two requests if the engine needs that. If this fails cb never runs. */
int srv_pool_extend(struct srv_pools *s, const struct srv_pool_opts *o);

/* ---- pool_risks.c ---- */

/* What the checks of a reintegration or an extension have found. */
struct srv_map_change {
	bool skips_objects; /* the rank's engine may */
	bool moves_no_data;
	bool lacks_shard; /* the rank has no directory of the pool */
	/* Of an extension, or NULL: as in struct srv_pool_intent, and borrowed until cb. */
	const struct rank_set *added, *used;
};
/*
 * Sends a drain, an exclusion, an extension or a reintegration, once the pool's history has it. The
 * answer warns of the risks. If this fails cb never runs.
 */
int srv_pool_change_map(struct srv_pools *s, const struct srv_pool_opts *o,
			struct srv_map_change change);
/* Records that the rank is no longer out of the pool on purpose. */
void srv_pool_end_drain(struct srv_pools *s, const struct uuid *pool, uint32_t rank);

/* ---- pool_forecast.c ---- */

/* In place of srv_pool_change_map(): answers as the pool would, and changes nothing. */
int srv_pool_forecast(struct srv_pools *s, const struct srv_pool_opts *o,
		      struct srv_map_change change);

/* ---- pool_destroy.c ---- */

struct srv_destroy_opts {
	struct uuid pool;
	const char *sys;    /* as the request has it, copied; NULL: the system's name */
	const char *prefix; /* that the pool's label must have, borrowed until cb; NULL: any */
	bool        force;
	bool        recursive;
	bool        unlisted; /* also if it has no record, provided that a host has its files */
	bool        locked;   /* the pool's lock is the caller's already */
	bool        dry_run;  /* only the checks; it holds no lock */
	uint64_t    time_ms;
	/* The call that cb answers, or NULL. */
	const struct rpc_call *caller;
	/* failed is NULL when the pool is gone. */
	void (*cb)(const struct rpc_status *failed, void *arg);
	void *arg;
};
/* Destroys a pool and then its record. If this fails *ret says why and cb never runs. */
int srv_pool_destroy(struct srv_pools *s, const struct srv_destroy_opts *o, struct rpc_status *ret);
void srv_pool_destroy_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_pool_destroy_plan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- pool_import.c ---- */

void srv_pool_import(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- pool_left.c: parts of destroyed pools on ranks that were away ---- */

/* The members among `shards` (NULL: all) that are not asked, as text to free. 0 or -ENOMEM. */
int srv_pool_absent(const struct srv_pools *s, const struct rank_set *shards,
		    const struct rank_set *asked, char **ret);
/*
 * The ranks that are asked to remove a pool now; ret has room for all members. They are those of the
 * group. The embedded engine would wait for one that does not run, so there it is left for later.
 * With upstream's engine that applies to a held rank, which no exclusion takes out of the group.
 */
size_t srv_pool_reachable(const struct srv_pools *s, struct sys_group_member *ret);
/* Writes down that these ranks have to be told. 0: nothing to write, cb never runs; 1: it will; or an error. */
int srv_pool_note_left(struct srv_pools *s, const struct uuid *pool, const char *ranks,
		       sys_done_cb cb, void *arg);
/* Whether a rank of the group still has to be told. */
bool srv_pool_is_left(const struct srv_pools *s, const struct uuid *pool);
/* The leader tells those that are back; others do nothing. */
void srv_pool_check_left(struct srv_pools *s);

#define SRV_POOL_LEFT_MAX 4096 /* pools; beyond, an administrator has to look */

/* Reports a full table. A leader also deletes the records whose ranks were all removed. */
void srv_pool_prune_left(struct srv_pools *s);

/* ---- pool_leader.c ---- */

int  srv_pools_init(struct srv_pools *s);
void srv_pools_fini(struct srv_pools *s);
/*
 * Cleans up pools whose creation or destruction nobody ends; only the leader does anything. all: those in
 * Destroying too, else only creations known to be without an owner.
 */
void srv_pools_check(struct srv_pools *s, bool all);

/* ---- mgmt_pools.c ---- */

void srv_list_pools(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_system_drain(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_system_rebuild_manage(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
void srv_system_cleanup(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- upcall_pools.c ---- */

void srv_upcall_get_pool_svc(struct drpc_call *call, void *arg);
void srv_upcall_find_label(struct drpc_call *call, void *arg);
void srv_upcall_list_pools(struct drpc_call *call, void *arg);
void srv_upcall_check_list(struct drpc_call *call, void *arg);
void srv_upcall_check_register(struct drpc_call *call, void *arg);
void srv_upcall_check_deregister(struct drpc_call *call, void *arg);

/* ---- pool_prop.c, pool_evict.c ---- */

void srv_pool_set_prop(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* Handles that are to be ended are collected for a moment, one dRPC a pool. */
void srv_pool_evict(struct rpc_call *call, const ProtobufCMessage *req, void *arg);

/* ---- pool_create.c, pool_plan.c, pool_size.c ---- */

void srv_pool_create_request(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* A loop_fn on the module, for a pause: the clients of the queued creations repeat them. */
void srv_pool_return_creations(void *arg);

/* What the leader knows about the space for a request. */
struct srv_space_check {
	bool         is_dry_run; /* the caller sets it */
	uint64_t     epoch;
	enum srv_fit fit;
	bool         is_known;  /* in a dry run: of all ranks of the pool */
	VEC(uint32_t) doubtful; /* ranks */
	struct strbuf reason;   /* with advice, unless the pool fits */
};

void srv_space_check_fini(struct srv_space_check *check);
/*
 * As the next function, for a new pool that is not complete yet. For a dry run and for a choice of ranks,
 * it also learns their space, and fills *check when it ends. It refuses nothing.
 */
int srv_pool_step_ask_ranks(struct srv_pools *s, struct srv_op *op, const Mgmt__PoolCreateReq *req,
			    struct srv_space_check *check);
/* Starts a step that learns the ranks' numbers of targets: see srv_space_step_ask_targets(). */
int  srv_pool_step_ask_targets(struct srv_pools *s, struct srv_op *op);
void srv_pool_create_plan(struct rpc_call *call, const ProtobufCMessage *req, void *arg);
/* "" if the request has none. */
const char *srv_pool_label_of(const Mgmt__PoolCreateReq *req);
/* Whether a new pool may have this UUID and the request's label. It reserves nothing. */
int srv_pool_check_identity(const struct srv_pools *s, const struct uuid *pool,
			    const Mgmt__PoolCreateReq *req, struct fault *f);
/*
 * Adds the system's properties, the ranks, their fault domains and the bytes for each. *ret_is_chosen is
 * set only if the leader had a choice of ranks.
 */
int srv_pool_complete_request(struct srv_pools *s, Mgmt__PoolCreateReq *req, bool *ret_is_chosen,
			      struct fault *f);
/* For later choices: the engines have answered a complete request, whose record still exists. */
int srv_pool_note_answer(struct srv_pools *s, const Mgmt__PoolCreateReq *req, bool is_refused);
/*
 * Refuses a complete request that lacks the fault domains for its rd_fac. An engine chooses the default,
 * but counts the upper level of the paths too. Where there is one, this chooses it instead.
 * *failed is set unless it returns -ENOMEM. See DEFECT_UPPER_DOMAINS.
 */
int srv_pool_settle_rd_fac(const struct srv_pools *s, Mgmt__PoolCreateReq *req,
			   struct rpc_status *failed);

/* Checks and sorts the ranks that a request has. One without ranks gets all that are up. */
int srv_pool_check_ranks(Mgmt__PoolCreateReq *req, const struct rank_set *up, struct fault *f);

/* What the size of a pool depends on besides the request: this host's first engine, or the pool's. */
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

/* ---- upcall_pools.c: the system properties ---- */
void srv_upcall_get_props(struct drpc_call *call, void *arg);
/* Fails the upcalls that still wait. */
void srv_upcall_props_fini(struct srv_pools *s);
