/* Starts and stops the parts of the agent, and routes calls and signals to them. */
#include "agent/daemon.h"

#include <limits.h>
#include <malloc.h>
#include <stdio.h>
#include <string.h>

#include "agent/attach_private.h"
#include "agent/credentials_private.h"
#include "agent/handles_private.h"
#include "agent/metrics_private.h"
#include "agent/process_filter_private.h"
#include "common/log.h"
#include "common/open_files.h"
#include "common/service_notify.h"
#include "common/signal_mask.h"
#include "common/stray_signals.h"
#include "common/version.h"
#include "drpc/public.h"
#include "drpc/server_socket.h"
#include "loop/job.h"
#include "mgmt/system.pb-c.h"

#define SOCKET_NAME       "daos_agent.sock"
#define SESSIONS_MAX      4096
#define USER_SESSIONS_MAX 1024
#define REQUEST_MAX_BYTES (8 * KIB)
#define IDLE_TIMEOUT_MS   30000
#define STOP_MS           10000

static const int handled_signals[] = {SIGTERM, SIGINT, SIGHUP, SIGUSR1, SIGUSR2};

struct agent {
	const struct cfg_agent   *cfg;
	const char               *config_path; /* NULL: there is no file */
	struct sec_tls           *tls;
	struct agent_connection   connection;
	struct loop_signal       *signals[ARRAY_SIZE(handled_signals)];
	struct agent_attach      *attach;
	struct agent_credentials *credentials;
	struct agent_records      records;
	struct agent_evictor     *evictor;
	struct agent_handles     *handles;
	struct agent_metrics     *metrics;
	struct drpc_server       *server;
	struct loop_timer        *stop_deadline;
	struct loop_timer        *heartbeat;
	bool                      stopping;
};

static void
serve_credentials(struct drpc_call *call, void *arg)
{
	const struct agent *a = arg;

	agent_credentials_serve(a->credentials, call);
}

static void
serve_management(struct drpc_call *call, void *arg)
{
	const struct agent *a      = arg;
	int32_t             method = drpc_call_method(call);

	if (method == DRPC_MGMT_GET_ATTACH_INFO)
		agent_attach_serve(a->attach, call);
	else if (method == DRPC_MGMT_NOTIFY_POOL_CONNECT)
		agent_handles_serve_connect(a->handles, call);
	else if (method == DRPC_MGMT_NOTIFY_POOL_DISCONNECT)
		agent_handles_serve_disconnect(a->handles, call);
	else if (method == DRPC_MGMT_NOTIFY_EXIT)
		agent_handles_serve_exit(a->handles, call);
	else
		agent_metrics_serve(a->metrics, call);
	if (method == DRPC_MGMT_NOTIFY_POOL_CONNECT)
		agent_attach_follow(a->attach);
}

static int
listen_on(struct agent *a, const char *path, struct fault *f)
{
	static const struct drpc_method security[] = {
	    {DRPC_SECURITY_AGENT_REQUEST_CREDENTIALS, serve_credentials},
	};
	static const struct drpc_method management[] = {
	    {DRPC_MGMT_GET_ATTACH_INFO, serve_management},
	    {DRPC_MGMT_NOTIFY_POOL_CONNECT, serve_management},
	    {DRPC_MGMT_NOTIFY_POOL_DISCONNECT, serve_management},
	    {DRPC_MGMT_NOTIFY_EXIT, serve_management},
	    {DRPC_MGMT_SETUP_CLIENT_TELEMETRY, serve_management},
	};
	unsigned                sessions = (unsigned)MIN(open_files_limit() / 2, SESSIONS_MAX);
	struct drpc_server_opts opts     = {
		.path = path, .max_sessions = sessions, .max_message_bytes = REQUEST_MAX_BYTES};
	struct drpc_public_opts limits = {.max_user_sessions =
					      MIN(sessions - sessions / 4, USER_SESSIONS_MAX),
					  .idle_timeout_ms = IDLE_TIMEOUT_MS};
	int                     r      = drpc_server_new(a->connection.loop, &opts, &a->server, f);

	if (r == 0)
		r = drpc_server_make_public(a->server, &limits, f);
	if (r == 0)
		r = drpc_server_add_module(a->server, DRPC_MODULE_SECURITY_AGENT, security,
					   ARRAY_SIZE(security), a);
	if (r == 0)
		r = drpc_server_add_module(a->server, DRPC_MODULE_MGMT, management,
					   ARRAY_SIZE(management), a);
	return r;
}

static void
evict_handles_of_host(struct agent *a)
{
	Mgmt__SystemCleanupReq         req  = MGMT__SYSTEM_CLEANUP_REQ__INIT;
	struct ctl_ms_opts             opts = {.method = "SystemCleanup", .req = &req.base};
	const Mgmt__SystemCleanupResp *resp;
	ProtobufCMessage              *message;
	char                           machine[HOST_NAME_MAX + 1];
	struct fault                   f = FAULT_INIT;

	agent_machine_name(machine, sizeof(machine));
	req.machine = machine;
	if (agent_connection_call(&a->connection, &opts, &message, &f) < 0) {
		log_error("failed to evict the pool handles of %s: %s", machine, f.description);
		return;
	}
	resp = (const Mgmt__SystemCleanupResp *)message;
	for (size_t i = 0; i < resp->n_results; i++) {
		const Mgmt__SystemCleanupResp__CleanupResult *pool = resp->results[i];

		if (pool->status != 0)
			log_error("pool %s: failed to evict the handles of %s: %s", pool->pool_id,
				  machine, pool->msg);
		else if (pool->count > 0)
			log_info("pool %s: evicted %u handles of %s", pool->pool_id, pool->count,
				 machine);
	}
	protobuf_c_message_free_unpacked(message, NULL);
}

static void
reload(struct agent *a)
{
	struct fault f = FAULT_INIT;
	int          r = log_reopen();

	if (r < 0)
		log_error("cannot reopen log_file: %s", strerror(-r));
	if (a->config_path != NULL)
		agent_connection_reload(&a->connection, a->cfg, a->config_path);
	if (a->tls != NULL && sec_tls_reload(a->tls, &f) < 0) {
		log_error("the previous certificates stay in use: %s", f.description);
		return;
	}
	agent_credentials_forget(a->credentials);
	log_info("reloaded the certificates and dropped cached credentials");
}

static void
on_signal(int signum, void *arg)
{
	struct agent *a = arg;

	if (signum == SIGHUP) {
		reload(a);
	} else if (signum == SIGUSR1) {
		log_info(
		    "Signal received.  Caught user defined signal 1; flushing open pool handles");
		agent_handles_evict_all(a->handles);
	} else if (signum == SIGUSR2) {
		log_info("Signal received. Caught user defined signal 2; refreshing caches");
		agent_attach_refresh(a->attach);
	} else if (!a->stopping) {
		log_info("Signal received.  Caught %s; shutting down",
			 signum == SIGINT ? "interrupt" : "terminated");
		a->stopping = true;
	}
}

static void
on_stop_deadline(struct loop_timer *timer, void *arg)
{
	const struct agent *a = arg;

	log_notice("not all work has ended within %d s; stopping anyway", STOP_MS / 1000);
	loop_stop(a->connection.loop);
}

/* It comes from the loop that serves the clients, so the manager replaces an agent that hangs. */
static void
on_heartbeat(struct loop_timer *timer, void *arg)
{
	service_notify("WATCHDOG=1");
}

static void
report_ready(const struct agent *a)
{
	uint64_t period_ms = service_watchdog_period_ms();

	service_notify("READY=1");
	if (period_ms > 0)
		loop_timer_start(a->heartbeat, period_ms, period_ms);
}

static int
create_parts(struct agent *a, struct fault *f)
{
	struct loop *loop = a->connection.loop;
	int          r    = agent_credentials_new(loop, a->cfg, a->tls, &a->credentials);

	if (r == 0)
		r = agent_evictor_new(a->connection.client, &a->records, &a->evictor);
	if (r == 0)
		r = agent_handles_new(loop, a->evictor, &a->records, &a->handles);
	if (r == 0)
		r = agent_attach_new(a->cfg, a->connection.client, a->handles, &a->attach, f);
	if (r == 0)
		r = loop_timer_new(loop, on_stop_deadline, a, &a->stop_deadline);
	if (r == 0)
		r = loop_timer_new(loop, on_heartbeat, NULL, &a->heartbeat);
	for (size_t i = 0; r == 0 && i < ARRAY_SIZE(handled_signals); i++)
		r = loop_signal_new(loop, handled_signals[i], on_signal, a, &a->signals[i]);
	return r;
}

static int
start(struct agent *a, const char *path, struct fault *f)
{
	int r = agent_connection_init(&a->connection, a->cfg, a->tls, f);

	if (r == 0)
		r = create_parts(a, f);
	if (r == 0)
		r = listen_on(a, path, f);
	if (r == 0)
		r = agent_metrics_new(a->connection.loop, a->cfg, &a->metrics, f);
	if (r < 0)
		return r;
	agent_records_open(&a->records, a->cfg->runtime_dir, agent_handles_adopt, a->handles);
	if (!agent_handles_is_empty(a->handles))
		agent_attach_resume(a->attach);
	if (a->cfg->enable_evict_on_start) {
		/* No other agent has clients here. Ours must not connect to pools before the eviction. */
		drpc_server_pause(a->server, true);
		evict_handles_of_host(a);
		drpc_server_pause(a->server, false);
	}
	return 0;
}

/* Waits a bounded time for evictions and threads. */
static void
stop(struct agent *a)
{
	struct loop *loop = a->connection.loop;

	service_notify("STOPPING=1");
	a->server = drpc_server_free(a->server, true);
	if (!a->cfg->disable_auto_evict)
		agent_handles_evict_all(a->handles);
	loop_timer_start(a->stop_deadline, STOP_MS, 0);
	while (loop_timer_active(a->stop_deadline) &&
	       (!agent_evictor_is_idle(a->evictor) || loop_has_jobs(loop)))
		(void)loop_run_once(loop, true);
	a->handles = agent_handles_free(a->handles);
	a->evictor = agent_evictor_free(a->evictor);
	if (loop_has_jobs(loop))
		_exit(0); /* a thread hangs in the user database or on a client's memory */
}

static void
agent_fini(struct agent *a)
{
	(void)drpc_server_free(a->server, true);
	for (size_t i = 0; i < ARRAY_SIZE(a->signals); i++)
		(void)loop_signal_free(a->signals[i]);
	(void)loop_timer_free(a->stop_deadline);
	(void)loop_timer_free(a->heartbeat);
	(void)agent_metrics_free(a->metrics);
	(void)agent_handles_free(a->handles);
	(void)agent_evictor_free(a->evictor);
	agent_records_close(&a->records);
	(void)agent_credentials_free(a->credentials);
	(void)agent_attach_free(a->attach);
	agent_connection_fini(&a->connection);
}

void
agent_hold_signals(bool hold)
{
	if (hold)
		signal_ignore_stray();
	signal_set_blocked(SIGHUP, hold);
	signal_set_blocked(SIGUSR1, hold);
	signal_set_blocked(SIGUSR2, hold);
}

int
agent_run(const struct cfg_agent *cfg, const char *config_path, struct sec_tls *tls,
	  struct fault *f)
{
	_cleanup_(agent_fini) struct agent a = {
	    .cfg = cfg, .config_path = config_path, .tls = tls, .records.dir = -EBADF};
	_cleanup_(freep) char *path = str_format("%s/" SOCKET_NAME, cfg->runtime_dir);
	int                    r;

	log_info("Starting " AGENT_NAME " version " DAOS_VERSION " (pid %d)", getpid());
	(void)mallopt(M_ARENA_MAX, 1); /* short-lived threads would each leave an arena behind */
	r = path == NULL ? -ENOMEM : start(&a, path, f);
	if (r < 0)
		return r;
	log_info(AGENT_NAME " version " DAOS_VERSION " (pid %d) listening on %s", getpid(), path);
	report_ready(&a);
	agent_hold_signals(false);
	while (!a.stopping)
		(void)loop_run_once(a.connection.loop, true);
	stop(&a);
	return 0;
}

int
agent_check_config(const struct cfg_agent *cfg, struct cfg_problems *problems)
{
	struct agent_process_filter *filter = NULL;
	struct fault                 f      = FAULT_INIT;
	int                          r      = 0;

	if (agent_process_filter_new(cfg, &filter, &f) < 0)
		r = cfg_problems_add_at(problems, cfg->source, agent_process_filter_key(cfg),
					CFG_ERROR, &f);
	(void)agent_process_filter_free(filter);
	if (r == 0 && strlen(cfg->runtime_dir) + strlen("/" SOCKET_NAME) > DRPC_MAX_PATH) {
		(void)fault_plain(
		    &f, -ENAMETOOLONG,
		    "runtime_dir is too long: the path of a socket has at most %d bytes",
		    DRPC_MAX_PATH);
		r = cfg_problems_add_at(problems, cfg->source, "runtime_dir", CFG_ERROR, &f);
	}
	return r;
}
