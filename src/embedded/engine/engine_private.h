/* The engine's state, for the files of this room. All on the loop's thread. */
#pragma once

#include "drpc/drpc.h"
#include "engine/devices.h"
#include "engine/endpoint.h"
#include "engine/engine.h"
#include "engine/group.h"
#include "engine/sysdb.h"
#include "fabric/fabric.h"
#include "loop/loop.h"
#include "store/store.h"
#include "mgmt/svc.pb-c.h"
#include "swim/swim.h"

/* Where an engine is in its life. Moves: see eng_set_state(). */
enum eng_state {
	ENG_STATE_INIT,      /* being put together */
	ENG_STATE_ANNOUNCED, /* NotifyReady sent; waits for SetRank and SetUp */
	ENG_STATE_SERVING,   /* SetUp done */
	ENG_STATE_PREPARED,  /* told by PrepShutdown that SIGINT will follow */
	ENG_STATE_STOPPING,  /* on the way out */
	_ENG_STATE_MAX
};

struct eng_metrics;
struct eng_pools;

struct engine {
	struct eng_options     opts;
	struct eng_environment env;
	char                   hostname[65];
	enum eng_state         state;
	int                    exit_status;
	uint64_t               incarnation;
	char                   listener_path[DRPC_MAX_PATH + 1];
	char                   server_path[DRPC_MAX_PATH + 1];

	struct loop         *loop;
	struct loop_signal  *signals[6];
	int                  bus_fd; /* eventfd written by the SIGBUS handler */
	struct loop_fd      *bus_watch;
	struct fab_node     *fabric;
	struct swim         *swim;
	struct loop_timer   *swim_timer;
	bool                 is_watching; /* other ranks: since the own one is known */
	unsigned             pushes;      /* of the group map to single ranks, under way */
	struct eng_sysdb     sysdb;
	struct eng_devices   devices;
	struct store        *store;
	unsigned             io_under_way; /* requests of clients for values */
	bool                 storage_failed; /* its file system; this has been reported */
	struct eng_group     group;
	struct drpc_server  *listener;
	struct drpc_request *notify; /* NotifyReady under way */
	struct eng_metrics  *metrics;
	struct eng_pools    *pools;

	char                   *state_dir; /* holds daos_sys/sys_db */
	struct eng_space_watch *space_watch;
};

/* ---- engine.c ---- */

const char *eng_state_name(enum eng_state s);
/* The only place that changes the state; asserts that the move is allowed and logs it. */
void eng_set_state(struct engine *e, enum eng_state s);
/* Ends the loop after the current callbacks with this exit status. */
void eng_stop(struct engine *e, int exit_status);
/* Targets, helpers and system contexts that clients may address. */
uint32_t eng_contexts(const struct eng_options *o);

/* ---- metrics.c ---- */

/*
 * Makes the segment that others read (engine-process.md §10). An engine does its work without one:
 * failure is logged, and then e->metrics stays NULL, which the other functions accept.
 */
void eng_metrics_open(struct engine *e);
void eng_metrics_close(struct engine *e);
/* The engine serves: its rank is known. */
void eng_metrics_serving(struct engine *e);
/* Another rank died. */
void eng_metrics_dead_rank(struct engine *e);

/* ---- handlers.c ---- */

/* The management module's methods. */
int eng_handlers_register(struct engine *e);

/* ---- storage.c ---- */

/* Opens the store on the SCM mount and the devices that hold data. Plain faults say what to do. */
int  eng_storage_open(struct engine *e, struct fault *f);
void eng_handle_smd_devs(struct drpc_call *call, void *arg);
void eng_handle_smd_pools(struct drpc_call *call, void *arg);
void eng_handle_bio_health(struct drpc_call *call, void *arg);
void eng_handle_set_faulty(struct drpc_call *call, void *arg);

/* ---- spread.c: the group map on its way to all ranks ---- */

int eng_spread_open(struct engine *e);
/* A new map from the management service: takes it and passes it on. Returns a DAOS status. */
int32_t eng_group_publish(struct engine *e, const Mgmt__GroupUpdateReq *map);
/* Sends the map to somebody who has an older one. */
void eng_group_push(struct engine *e, const char *uri);

/* ---- health.c: failure detection ---- */

int  eng_health_open(struct engine *e);
void eng_health_close(struct engine *e);
/* Rank or group map are new. */
void eng_health_group_changed(struct engine *e);

/* ---- upcall.c ---- */

typedef void (*eng_upcall_cb)(struct engine *e, int err);
/* err 0: the server has taken it. */
typedef void (*eng_done_cb)(int err, void *arg);

/* Numbers of wire-drpc.md §4. */
enum eng_ras_id {
	ENG_RAS_ENGINE_SELF_TERMINATED = 5,
	ENG_RAS_POOL_CORRUPTION        = 6,
	ENG_RAS_SWIM_RANK_ALIVE        = 16,
	ENG_RAS_SWIM_RANK_DEAD         = 17,
	ENG_RAS_POOL_REPLICAS_UPDATED  = 10,
	ENG_RAS_DEVICE_MEDIA_ERROR     = 21,
};

enum eng_ras_type {
	ENG_RAS_STATE_CHANGE = 1,
	ENG_RAS_INFO         = 2,
};

enum eng_ras_severity {
	ENG_RAS_ERROR   = 1,
	ENG_RAS_WARNING = 2,
	ENG_RAS_NOTICE  = 3,
};

/*
 * Tells the server that calls are welcome. cb runs once with 0 or an errno, unless the loop ends
 * first.
 */
int eng_notify_ready(struct engine *e, eng_upcall_cb cb);
/*
 * Reports an event of this engine, without waiting for an answer. cb (may be NULL) runs when it has
 * been sent or could not be. 0 or -errno.
 */
int eng_report_event(struct engine *e, enum eng_ras_id id, enum eng_ras_type type,
		     enum eng_ras_severity severity, const char *msg, eng_upcall_cb cb);

/* The same about another rank. */
int eng_report_rank(struct engine *e, enum eng_ras_id id, enum eng_ras_type type, const char *msg,
		    uint32_t rank, uint64_t incarnation);
/* Raises pool_corruption_detected: a rank has lost its values of a pool. */
int eng_report_data_loss(struct engine *e, const char *pool, uint32_t rank, const char *msg);

/*
 * Tells the management service who the replicas of a pool's service are. done runs once, unless the loop ends first. 0 or
 * -errno.
 */
int eng_report_pool_replicas(struct engine *e, const char *pool, const uint32_t *ranks, size_t n,
			     uint64_t term, eng_done_cb done, void *arg);

/* ---- dump.c ---- */

/* Writes the engine's state to /tmp/daos_dump_<pid>_<time>.txt (engine-process.md §4). */
void eng_dump(struct engine *e, const char *mode);
