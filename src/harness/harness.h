/*
 * The engine harness: one to eight daos_engine processes of this host, each an instance with its
 * own life cycle (server-lifecycle.md §7, engine-process.md).
 *
 * An instance is a state machine. It checks its storage, waits for a format when there is none,
 * mounts, reads or makes its superblock, starts the process, waits for its NotifyReady, asks the
 * owner to join the system, sets rank and set-up through dRPC, and is ready. A failure on the way
 * ends the process, reports one fault, and leaves the instance stopped until the next start
 * request. What needs the system (join, events, database) is done by the owner through callbacks;
 * the harness knows nothing of gRPC.
 *
 * Threads: everything runs on the loop's thread; storage checks, mounts and superblock writes go to
 * workers. Lifetime: instances live as long as the harness; cfg pointers are borrowed for the
 * harness's life.
 */
#pragma once

#include "common/db_ref.h"
#include "common/fault.h"
#include "common/uuid.h"
#include "common/version.h"
#include "drpc/drpc.h"
#include "loop/loop.h"

struct cfg_server;
struct stor_host;
struct har_harness;
struct har_instance;

#define HAR_INSTANCES_MAX 8
/* How long an engine may take from exec to NotifyReady before it is killed and reported. */
#define HAR_READY_LIMIT_MS (5 * 60 * 1000ULL)
/* The last lines of output kept for the report of an engine that fails. */
#define HAR_OUTPUT_LINES 16
/* dRPC calls that may wait for one instance, and that it is given at once. */
#define HAR_CALL_QUEUE_MAX 4096
#define HAR_CALLS_AT_ONCE  64

/* ---- states ---- */

enum har_state {
	HAR_STATE_STOPPED,      /* no process; a start request moves on */
	HAR_STATE_CHECKING,     /* storage is examined on a worker */
	HAR_STATE_AWAIT_FORMAT, /* storage needs a format; har_instance_storage_ready() moves on */
	HAR_STATE_PREPARING,    /* mount and superblock on a worker */
	HAR_STATE_STARTING,     /* process runs, no NotifyReady yet */
	HAR_STATE_JOINING,      /* NotifyReady came; superblock written, join under way */
	HAR_STATE_SETTING_UP,   /* joined; SetRank and SetUp under way */
	HAR_STATE_READY,
	HAR_STATE_STOPPING, /* told to end, killed or ended; until its storage is tidied up */
	_HAR_STATE_MAX
};

const char *har_state_name(enum har_state s);
/* Whether the machine allows the move. */
bool har_state_may_move(enum har_state from, enum har_state to);
/* The member state a per-host RPC reports for it: "ready", "starting", "awaitformat" or "stopped".
 */
const char *har_state_member_name(enum har_state s);
/* Whether an engine process exists in this state, or what it left is still being tidied up. */
bool har_state_has_process(enum har_state s);

/* ---- what an engine says when it is up ---- */

/* Contents of NotifyReady; strings are owned by the instance. */
struct har_notify {
	const char        *uri;
	const char *const *secondary_uris;
	size_t             n_secondary_uris;
	uint32_t           nctxs;
	const uint32_t    *secondary_nctxs;
	size_t             n_secondary_nctxs;
	uint32_t           ntgts;
	uint64_t           incarnation;
	const char        *drpc_path; /* the engine's listener */
	bool               check_mode;
};

/* The system's answer to a join. */
enum har_join_state { HAR_JOIN_IN, HAR_JOIN_OUT, HAR_JOIN_CHECK };

struct har_join_result {
	enum har_join_state state;
	uint32_t            rank;
	uint32_t            map_version;
	bool local_join; /* har_instance_set_up() has been done by the join handler */
	uint64_t system_id; /* stored with the rank; 0: the leader named none */
	struct db_ref database; /* the leader's, likewise */
};

/* How a process ended. */
struct har_exit {
	pid_t       pid;
	uint32_t    rank;        /* DAOS_RANK_NIL when unknown */
	uint64_t    incarnation; /* 0 before NotifyReady */
	bool        expected;    /* ended by har_instance_stop() */
	bool        was_ready;
	const char *binary;
	const char *status; /* "process exited with 0", "exit status 1", "signal: killed" */
};

/* ---- the owner's side ---- */

/*
 * All are optional. None may free the harness. Starting, stopping and joining from inside them is
 * allowed.
 */
struct har_callbacks {
	/* Storage needs a format: format_type is "SCM" or "Metadata". */
	void (*on_await_format)(struct har_instance *i, const char *format_type, void *arg);
	/*
	 * Storage is mounted and the superblock is there, the process not started. An error stops
	 * the start. (The replica's first instance opens the system database here.) After
	 * -EINPROGRESS the start waits for har_instance_storage_checked().
	 */
	int (*on_storage_ready)(struct har_instance *i, struct fault *f, void *arg);
	/* The process is about to be started. An error stops the start. */
	int (*on_launch)(struct har_instance *i, struct fault *f, void *arg);
	/* The engine reported ready and its incarnation is stored: join now, then call
	 * har_instance_joined(). */
	void (*on_join)(struct har_instance *i, const struct har_notify *n, void *arg);
	void (*on_ready)(struct har_instance *i, void *arg);
	/* A start did not get as far as ready, for whatever reason. The instance is stopped when there
	 * was no process, else the process is gone or being killed and on_exit follows. */
	void (*on_start_failed)(struct har_instance *i, const struct fault *f, void *arg);
	/* A line the engine printed. */
	void (*on_output)(struct har_instance *i, bool is_stderr, const char *line, void *arg);
	/* The process has ended. */
	void (*on_exit)(struct har_instance *i, const struct har_exit *e, void *arg);
	void *arg;
};

struct har_opts {
	const struct cfg_server *cfg;
	const struct stor_host  *storage; /* borrowed */
	const char *server_path; /* executable of this server; the engine is looked for beside it */
	const char *fault_domain;   /* "/host1", for superblocks */
	uint64_t    ready_limit_ms; /* 0: HAR_READY_LIMIT_MS */
	uint64_t    setup_limit_ms; /* for SetRank and SetUp each; 0: none, as SetUp starts all pools */
	struct har_callbacks cb;
};

/* Makes one instance for each engine of the configuration. Nothing starts yet. */
int har_harness_new(struct loop *l, const struct har_opts *opts, struct har_harness **ret,
		    struct fault *f);
/* Kills what still runs without callbacks. har_harness_stop() first is the orderly way. */
struct har_harness *har_harness_free(struct har_harness *h);
/* Requests a start of every instance; from then on har_harness_is_started(). */
void har_harness_start(struct har_harness *h);
bool har_harness_is_started(const struct har_harness *h);
/*
 * While another process has the drives: an instance that enters HAR_STATE_PREPARING from now on waits
 * there until the release, before it touches anything.
 */
void har_harness_hold_starts(struct har_harness *h);
void har_harness_release_starts(struct har_harness *h);
/*
 * Ends all instances with SIGKILL and refuses new starts; done(arg) runs when no process is left
 * and no worker is busy for an instance.
 */
void   har_harness_stop(struct har_harness *h, loop_fn done, void *arg);
size_t har_harness_count(const struct har_harness *h);
/* Whether the program of some engine works with SPDK: its drives and hugepages are to be prepared. */
bool har_harness_uses_spdk(const struct har_harness *h);
/* NULL when there is none of that index. */
struct har_instance *har_harness_get(const struct har_harness *h, size_t idx);
/* The instance that holds the rank in its superblock, or NULL. */
struct har_instance *har_harness_find_rank(const struct har_harness *h, uint32_t rank);
/*
 * The identity of this host's system: that of the first superblock that records one, or 0. Only
 * superblocks read so far count; an engine's is read before on_storage_ready.
 */
uint64_t har_harness_system_id(const struct har_harness *h);
/* The database that this host follows: the last one that it was given, else the newest in a superblock. */
struct db_ref har_harness_database(const struct har_harness *h);
/*
 * From now on the host follows this database of its system. The superblocks of ready engines record it
 * at once, and the others at their next join.
 */
void har_harness_follow(struct har_harness *h, uint64_t system_id, struct db_ref database);
/* Whether a superblock read so far has a valid rank. */
bool har_harness_has_rank(const struct har_harness *h);

/*
 * Tells of every state change of every instance, after it happened. Watches are called in the order
 * they were added; removing any watch from inside a callback is allowed.
 */
struct har_watch;
typedef void (*har_watch_cb)(struct har_instance *i, enum har_state from, enum har_state to,
			     void *arg);
int har_watch_add(struct har_harness *h, har_watch_cb cb, void *arg, struct har_watch **ret);
struct har_watch *har_watch_remove(struct har_watch *w);

/* ---- instances ---- */

unsigned            har_instance_index(const struct har_instance *i);
enum har_state      har_instance_state(const struct har_instance *i);
/* It waits for a format, and not only because its storage could not be examined. */
bool har_instance_is_unformatted(const struct har_instance *i);
/* From the superblock; DAOS_RANK_NIL when there is none or it holds no rank. */
uint32_t har_instance_rank(const struct har_instance *i);
/* Whether a script has started its latest process. */
bool har_instance_was_wrapped(const struct har_instance *i);
/* From the superblock; 0 when there is none or it records no identity. */
uint64_t har_instance_system_id(const struct har_instance *i);
/*
 * Records the identity in the superblock of a ready engine that has none. It counts once it is on disk.
 * -EBUSY in any other state, or while the superblock is written; -EEXIST when it has one.
 */
int har_instance_set_system_id(struct har_instance *i, uint64_t system_id);
/* The result of an on_storage_ready that returned -EINPROGRESS. */
void har_instance_storage_checked(struct har_instance *i, int err, const struct fault *f);
/* Empty string without superblock. */
const struct uuid *har_instance_uuid(const struct har_instance *i);
pid_t              har_instance_pid(const struct har_instance *i);
/* Of the last NotifyReady, which may have been that of an earlier process; 0 when there was none. */
uint64_t har_instance_incarnation(const struct har_instance *i);
/* What the engine said last; NULL before its first NotifyReady and after its end. */
const struct har_notify *har_instance_notify(const struct har_instance *i);
/* Why the last start failed or the process ended; "" when it did not. */
const char *har_instance_last_error(const struct har_instance *i);
/* Whether a start was asked for that begins as soon as the instance is stopped and its storage free. */
bool har_instance_starts_again(const struct har_instance *i);
/* Whether the format that ended the last wait was a replacing one; cleared by a successful join. */
bool har_instance_replace(const struct har_instance *i);
/* Whether its last format since this program started was a replacing one. */
bool har_instance_was_replaced(const struct har_instance *i);

/*
 * Asks for a start. Stopped: begins. Running or on its way: starts again when the process has ended
 * (once, however often it was asked), unless it is ready. With check_mode the engine is given -C.
 */
void har_instance_request_start(struct har_instance *i, bool check_mode);
/* Starts over after the present process has ended, also when it is ready now. */
void har_instance_request_restart(struct har_instance *i);
/*
 * Sends a signal to the process and counts its end as expected. Without a process: a start that is
 * still at its storage is given up when its worker is done; a wait for a format is left alone. Returns
 * 0 or a negative errno of the sending.
 */
int har_instance_stop(struct har_instance *i, int signum);
/*
 * A format was done (or found done): an instance that awaits one goes on. replace is remembered for
 * the join. An instance that has not asked yet finds its storage formatted when it does.
 */
void har_instance_storage_ready(struct har_instance *i, bool replace);
/*
 * Forgets the superblock of a stopped instance: file removed on a worker, then cb(0 or a negative
 * errno, arg). -EBUSY at once while a process exists.
 */
typedef void (*har_done_cb)(int err, void *arg);
int har_instance_reset(struct har_instance *i, har_done_cb cb, void *arg);

/*
 * The engine's NotifyReady. Copies everything. Fails with a plain fault when the instance does not
 * wait for one or the listener is not a socket.
 */
int har_instance_notify_ready(struct har_instance *i, const struct har_notify *n, struct fault *f);
/* The answer to on_join: goes on to rank and set-up. OUT ends the engine, CHECK starts it again in
 * checker mode. */
void har_instance_joined(struct har_instance *i, const struct har_join_result *r);
/* A try of the join failed, and the owner goes on trying. The instance can be handed over meanwhile. */
void har_instance_join_retried(struct har_instance *i);
/* The join failed for good: the engine is killed and f reported. */
void har_instance_join_failed(struct har_instance *i, const struct fault *f);
/* Stops the engine as a command would. Only whoever waits for this start gets f. */
void har_instance_join_deferred(struct har_instance *i, const struct fault *f);

/* f is NULL on success. */
typedef void (*har_setup_cb)(const struct fault *f, void *arg);
/* SetRank and SetUp; for the join handler of a leader on the same host, and used by the harness
 * itself. An engine is set up once: asking again for the same rank gives the outcome of the first time, at once when it is known.
 */
int har_instance_set_up(struct har_instance *i, uint32_t rank, uint32_t map_version,
			har_setup_cb cb, void *arg);

/* ---- dRPC to engines ---- */

struct har_call;

/*
 * err 0: the engine answered with status SUCCESS; body is borrowed. Otherwise f says why and err
 * tells the class: -EAGAIN     not started or nobody listens (fault 611), or `engine not ready
 * yet`: another instance may do -ETIMEDOUT  no answer within the time other       the connection
 * broke, or the engine answered another dRPC status Runs exactly once unless cancelled.
 */
typedef void (*har_reply_cb)(int err, const struct fault *f, const void *body, size_t len,
			     void *arg);

/*
 * Calls module 2 of one instance. Calls begin in the order made and run at the same time, so a long one
 * (a pool's creation) holds up no other; who needs an order waits for the answer. The time limit counts
 * from now. An instance that cannot take a call now fails it later through cb. 0,
 * -ENOMEM, or -ENOBUFS when too many wait. body is packed before return and may be NULL.
 * Requests about drives are sent one at a time. Other calls overtake those that wait.
 */
int har_instance_call(struct har_instance *i, enum drpc_mgmt_method method,
		      const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb, void *arg,
		      struct har_call **ret);
/*
 * Calls the first instance, in index order, that can take it; goes on to the next one only when one
 * is not running, not ready or not listening. Fault 610 before har_harness_start().
 */
int har_harness_call(struct har_harness *h, enum drpc_mgmt_method method,
		     const ProtobufCMessage *body, uint64_t timeout_ms, har_reply_cb cb, void *arg,
		     struct har_call **ret);
/*
 * Ends it without the callback. The engine sees its connection closed, unless the request is about
 * drives: the next such request still waits for the answer.
 */
void har_call_cancel(struct har_call *c);
/* For a call that may wait for minutes: it no longer counts towards HAR_CALLS_AT_ONCE. */
void har_call_release_place(struct har_call *c);
/*
 * The other engines take this one for dead, though its process runs: it may hang. Harness calls that wait for it
 * end with -EHOSTDOWN, and new ones pass it over until it is started again.
 */
void har_instance_given_up(struct har_instance *i);
