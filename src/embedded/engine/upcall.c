/*
 * Calls to daos_server: NotifyReady, whose answer is waited for, and events, which are sent and
 * forgotten. Each goes on a connection of its own with sequence 0, as the server expects of
 * engines.
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "engine/elog.h"
#include "engine/engine_private.h"
#include "engine/rollback.h"
#include "shared/event.pb-c.h"
#include "srv/srv.pb-c.h"

#define NOTIFY_TIMEOUT_MS   (60 * 1000)
#define EVENT_TIMEOUT_MS    1000
#define REPLICAS_TIMEOUT_MS 10000

struct upcall {
	struct engine *engine;
	eng_upcall_cb  cb;
	bool           is_notify;
	eng_done_cb    done; /* of a call that somebody waits for */
	void          *arg;
};

static void
upcall_done(int err, Drpc__Status status, const void *body, size_t len, void *arg)
{
	struct upcall  u = *(struct upcall *)arg;
	struct engine *e = u.engine;

	free(arg);
	if (u.is_notify)
		e->notify = NULL;
	if (err == 0 && u.is_notify && status != DRPC__STATUS__SUCCESS) {
		eng_log(drpc, ERROR, "%s answered NotifyReady with %s", e->server_path,
			drpc_status_name(status));
		err = -EREMOTEIO;
	} else if (err < 0) {
		eng_log(drpc, ERROR, "call of %s failed: %s", e->server_path, strerror(-err));
	}
	if (err == 0 && u.done != NULL && status != DRPC__STATUS__SUCCESS)
		err = -EREMOTEIO;
	if (u.cb != NULL)
		u.cb(e, err);
	if (u.done != NULL)
		u.done(err, u.arg);
}

static int
start(struct engine *e, struct drpc_call_opts *opts, eng_upcall_cb cb, struct drpc_request **ret)
{
	struct upcall *u = calloc(1, sizeof(*u));
	int            r;

	if (u == NULL)
		return -ENOMEM;
	*u           = (struct upcall){.engine = e, .cb = cb, .is_notify = !opts->no_reply};
	opts->path   = e->server_path;
	opts->module = DRPC_MODULE_SRV;
	r            = drpc_call_start(e->loop, opts, upcall_done, u, ret);
	if (r < 0)
		free(u);
	return r;
}

int
eng_notify_ready(struct engine *e, eng_upcall_cb cb)
{
	Srv__NotifyReadyReq   req  = SRV__NOTIFY_READY_REQ__INIT;
	struct drpc_call_opts opts = {
	    .method = DRPC_SRV_NOTIFY_READY, .body = &req.base, .timeout_ms = NOTIFY_TIMEOUT_MS};
	struct start_history       starts = eng_rollback_starts(e);
	struct start_history_field field;

	req.uri              = (char *)fab_node_uri(e->fabric);
	req.nctxs            = eng_contexts(&e->opts);
	req.drpclistenersock = e->listener_path;
	req.instanceidx      = e->opts.instance;
	req.ntgts            = e->opts.targets;
	req.incarnation      = e->incarnation;
	req.check_mode       = e->opts.check_mode;
	start_history_attach(&req.base, &starts, &field);
	return start(e, &opts, cb, &e->notify);
}

/* ISO 8601 with microseconds and numeric zone. */
static void
format_now(char *buf, size_t size)
{
	struct timespec ts;
	struct tm       tm;
	char            date[32], zone[8];

	clock_gettime(CLOCK_REALTIME, &ts);
	localtime_r(&ts.tv_sec, &tm);
	strftime(date, sizeof(date), "%Y-%m-%dT%H:%M:%S", &tm);
	strftime(zone, sizeof(zone), "%z", &tm);
	(void)snprintf(buf, size, "%s.%06ld%s", date, ts.tv_nsec / 1000, zone);
}

/* The line that tools look for in logs of DAOS engines. */
static void
log_event(const Shared__RASEvent *v)
{
	static const char *const types[]      = {"ANY", "STATE_CHANGE", "INFO"};
	static const char *const severities[] = {"UNKNOWN", "ERROR", "WARNING", "NOTICE"};
	const char              *id           = "unknown_ras_event";

	if (v->id == ENG_RAS_ENGINE_SELF_TERMINATED)
		id = "engine_self_terminated";
	else if (v->id == ENG_RAS_SWIM_RANK_ALIVE)
		id = "swim_rank_alive";
	else if (v->id == ENG_RAS_SWIM_RANK_DEAD)
		id = "swim_rank_dead";
	else if (v->id == ENG_RAS_POOL_REPLICAS_UPDATED)
		id = "pool_replicas_updated";
	else if (v->id == ENG_RAS_POOL_CORRUPTION)
		id = "pool_corruption_detected";
	else if (v->id == ENG_RAS_DEVICE_MEDIA_ERROR)
		id = "device_media_error";

	eng_log(server, NOTE,
		"&&& RAS EVENT id: [%s] ts: [%s] host: [%s] type: [%s] sev: [%s] msg: [%s] pid: "
		"[%lu] tid: [%lu] "
		"rank: [%u] inc: [%lx]",
		id, v->timestamp, v->hostname, v->type < ARRAY_SIZE(types) ? types[v->type] : "ANY",
		v->severity < ARRAY_SIZE(severities) ? severities[v->severity] : "UNKNOWN", v->msg,
		v->proc_id, v->thread_id, v->rank, v->incarnation);
}

/* What every event of this engine says. */
static void
fill_event(const struct engine *e, Shared__RASEvent *event, char *timestamp, size_t size)
{
	format_now(timestamp, size);
	event->timestamp   = timestamp;
	event->hostname    = (char *)e->hostname;
	event->rank        = e->group.rank;
	event->incarnation = e->incarnation;
	event->proc_id     = (uint64_t)getpid();
	event->thread_id   = 1; /* the system thread of engines that have one a target */
}

/* Sends it and does not wait for an answer. */
static int
send_event(struct engine *e, Shared__RASEvent *event, eng_upcall_cb cb)
{
	Shared__ClusterEventReq req  = SHARED__CLUSTER_EVENT_REQ__INIT;
	struct drpc_call_opts   opts = {.method     = DRPC_SRV_CLUSTER_EVENT,
					.body       = &req.base,
					.timeout_ms = EVENT_TIMEOUT_MS,
					.no_reply   = true};

	req.event = event;
	log_event(event);
	return start(e, &opts, cb, NULL);
}

int
eng_report_event(struct engine *e, enum eng_ras_id id, enum eng_ras_type type,
		 enum eng_ras_severity severity, const char *msg, eng_upcall_cb cb)
{
	Shared__RASEvent event = SHARED__RASEVENT__INIT;
	char             timestamp[64];

	fill_event(e, &event, timestamp, sizeof(timestamp));
	event.id       = id;
	event.msg      = (char *)msg;
	event.type     = type;
	event.severity = severity;
	return send_event(e, &event, cb);
}

int
eng_report_rank(struct engine *e, enum eng_ras_id id, enum eng_ras_type type, const char *msg,
		uint32_t rank, uint64_t incarnation)
{
	Shared__RASEvent event = SHARED__RASEVENT__INIT;
	char             timestamp[64];

	fill_event(e, &event, timestamp, sizeof(timestamp));
	event.id          = id;
	event.msg         = (char *)msg;
	event.type        = type;
	event.severity    = ENG_RAS_NOTICE;
	event.rank        = rank;
	event.incarnation = incarnation;
	return send_event(e, &event, NULL);
}

int
eng_report_data_loss(struct engine *e, const char *pool, uint32_t rank, const char *msg)
{
	Shared__RASEvent event = SHARED__RASEVENT__INIT;
	char             timestamp[64];

	fill_event(e, &event, timestamp, sizeof(timestamp));
	event.id        = ENG_RAS_POOL_CORRUPTION;
	event.msg       = (char *)msg;
	event.type      = ENG_RAS_INFO;
	event.severity  = ENG_RAS_ERROR;
	event.rank      = rank;
	event.pool_uuid = (char *)pool;
	return send_event(e, &event, NULL);
}

int
eng_report_pool_replicas(struct engine *e, const char *pool, const uint32_t *ranks, size_t n,
			 uint64_t term, eng_done_cb done, void *arg)
{
	Shared__RASEvent                   event = SHARED__RASEVENT__INIT;
	Shared__RASEvent__PoolSvcEventInfo info  = SHARED__RASEVENT__POOL_SVC_EVENT_INFO__INIT;
	Shared__ClusterEventReq            req   = SHARED__CLUSTER_EVENT_REQ__INIT;
	struct upcall                     *u     = calloc(1, sizeof(*u));
	char                               timestamp[64];
	int                                r;

	if (u == NULL)
		return -ENOMEM;
	*u = (struct upcall){.engine = e, .done = done, .arg = arg};
	fill_event(e, &event, timestamp, sizeof(timestamp));
	event.id                 = ENG_RAS_POOL_REPLICAS_UPDATED;
	event.msg                = (char *)"List of pool service replica ranks has been updated.";
	event.type               = ENG_RAS_STATE_CHANGE;
	event.severity           = ENG_RAS_NOTICE;
	event.pool_uuid          = (char *)pool;
	event.extended_info_case = SHARED__RASEVENT__EXTENDED_INFO_POOL_SVC_INFO;
	event.pool_svc_info      = &info;
	info.svc_reps            = (uint32_t *)ranks;
	info.n_svc_reps          = n;
	info.version             = term;
	req.event                = &event;
	log_event(&event);
	r = drpc_call_start(e->loop,
			    &(struct drpc_call_opts){.path       = e->server_path,
						     .module     = DRPC_MODULE_SRV,
						     .method     = DRPC_SRV_CLUSTER_EVENT,
						     .body       = &req.base,
						     .timeout_ms = REPLICAS_TIMEOUT_MS},
			    upcall_done, u, NULL);
	if (r < 0)
		free(u);
	return r;
}
