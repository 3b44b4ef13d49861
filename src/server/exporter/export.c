/*
 * The life of the endpoint, and what it shows. The socket listens from the start. Loading the HTTP
 * library would delay the start, so that waits for the first connection or for the engines. Nothing
 * that goes wrong here stops the server.
 */
#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "common/address.h"
#include "common/inherit.h"
#include "common/log.h"
#include "harness/harness.h"
#include "http/http.h"
#include "server/db/db.h"
#include "server/engines/engines.h"
#include "server/exporter/export.h"
#include "server/exporter/exporter.h"
#include "server/exporter/health_metrics.h"
#include "server/exporter/host_metrics.h"
#include "server/exporter/rpc_metrics.h"
#include "server/exporter/system_metrics.h"
#include "server/host/failures.h"
#include "server/host/host.h"

#define SOCKET_NAME "telemetry" /* across exec */

static_assert(SRV_EXPORTER_SOURCES_MAX >= HAR_INSTANCES_MAX, "one source an engine");

struct srv_export {
	struct srv_export_deps deps;
	struct rpc_server     *rpc;

	char                   ip[INET_ADDRSTRLEN];
	uint16_t               port; /* 0: off */
	int                    fd;   /* listening; negative: off, or it failed */
	struct loop_fd        *first_connection;
	struct srv_exporter   *exporter;  /* NULL: not yet, or it failed */
	bool                   announced; /* all engines have been ready */
	struct srv_rpc_metrics calls;
};

/* ---- content ---- */

static size_t
ready_engines(struct srv_source v[SRV_EXPORTER_SOURCES_MAX], void *arg)
{
	const struct srv_export *s = arg;
	size_t                   n = 0;

	for (size_t i = 0; i < har_harness_count(s->deps.harness); i++) {
		const struct har_instance *engine = har_harness_get(s->deps.harness, i);

		if (har_instance_state(engine) == HAR_STATE_READY)
			v[n++] = (struct srv_source){.instance = har_instance_index(engine),
						     .rank     = har_instance_rank(engine)};
	}
	return n;
}

static void
get_status(struct srv_export_status *ret, void *arg)
{
	const struct srv_export *s = arg;

	srv_export_status_get(s->deps.database, s->deps.harness, ret);
}

static void
print_control_plane(struct strbuf *out, void *arg)
{
	struct srv_export       *s    = arg;
	const struct sys_db     *db   = srv_db_get(s->deps.database);
	struct tm_page           page = {.out = out};
	struct srv_export_status status;
	int                      r;

	if (s->deps.host->cfg->telemetry_upstream_only)
		return;
	get_status(&status, s);
	srv_host_metrics_print(&s->deps, &status, &page);
	srv_certificate_metrics_print(s->deps.health, &page);
	srv_rpc_metrics_print(&s->calls, s->rpc, &page);
	if (status.is_replica)
		srv_replica_metrics_print(&status, status.db_open ? db : NULL, &page);
	if (!status.is_leader)
		return;
	srv_system_metrics_print(&status, db, &page);
	r = srv_health_read(s->deps.health, srv_health_metrics_print, &page);
	if (r < 0) /* the other metrics are still good, and an alert reports the gap */
		log_debug("health checks are not exported: %s", strerror(-r));
}

/* ---- the socket ---- */

static void
close_socket(struct srv_export *s)
{
	if (s->fd >= 0)
		inherit_withdraw(SOCKET_NAME);
	closep(&s->fd);
	s->fd = -EBADF;
}

static void
log_failure(int err, const struct fault *f)
{
	srv_failure_log(SRV_FAILURE_TELEMETRY, "telemetry is not exported: %s",
			f->set ? f->description : strerror(-err));
}

static void
start_serving(struct srv_export *s)
{
	struct srv_exporter_opts opts = {.fd      = s->fd,
					 .sources = ready_engines,
					 .print   = print_control_plane,
					 .status  = get_status,
					 .arg     = s};
	struct fault             f    = FAULT_INIT;
	int                      r;

	s->first_connection = loop_fd_free(s->first_connection);
	r                   = srv_exporter_new(s->deps.host->loop, &opts, &s->exporter, &f);
	if (r < 0) {
		log_failure(r, &f);
		close_socket(s);
	}
}

static void
on_first_connection(struct loop_fd *w, int fd, int events, int error, void *arg)
{
	start_serving(arg);
}

static int
open_socket(struct srv_export *s, struct fault *f)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(s->port)};
	int                r       = 0;

	if (inet_pton(AF_INET, s->ip, &address.sin_addr) == 1)
		s->fd = inherit_claim_listener(SOCKET_NAME, &address);
	if (s->fd < 0)
		r = http_listen(s->ip, s->port, &s->fd, f);
	if (r == 0)
		r = inherit_offer(SOCKET_NAME, s->fd);
	if (r == 0)
		r = loop_fd_new(s->deps.host->loop, s->fd, on_first_connection, s,
				&s->first_connection);
	if (r == 0)
		r = loop_fd_want(s->first_connection, LOOP_READABLE);
	if (r < 0) {
		s->first_connection = loop_fd_free(s->first_connection);
		close_socket(s);
		return r;
	}
	if (!s->deps.host->cfg->telemetry_upstream_only)
		srv_health_keep_current(s->deps.health);
	return 0;
}

static void
on_engine_ready(void *arg)
{
	struct srv_export *s = arg;

	if (s->announced || s->deps.host->stopping || !srv_engines_all_were_ready(s->deps.engines))
		return;
	s->announced = true;
	/* The port may be free by now. The first failure is in the log. */
	if (s->fd < 0 && open_socket(s, NULL) < 0)
		return;
	if (s->exporter == NULL)
		start_serving(s);
	if (s->exporter == NULL)
		return;
	/* Scripts wait for these lines, and then expect the engines' metrics. */
	log_info("Listening on %s:%u", s->ip, s->port);
	log_info("telemetry is exported at http://%s:%u/metrics", s->ip, s->port);
}

static void
copy_ip(const struct srv_host *host, char *ip, size_t size)
{
	(void)address_host_copy(host->net.control_addr, ip, size); /* it is an IPv4 address */
}

int
srv_export_check_port(const struct srv_host *host, struct fault *f)
{
	long long             port = host->cfg->telemetry_port;
	_cleanup_(closep) int fd   = -EBADF;
	char                  ip[INET6_ADDRSTRLEN];
	int                   r;

	if (port < 0 || port > UINT16_MAX)
		return fault_plain(f, -EINVAL, "telemetry_port %lld is not a port", port);
	copy_ip(host, ip, sizeof(ip));
	r = port == 0 ? 0 : http_listen(ip, (uint16_t)port, &fd, f);
	if (r < 0)
		fault_wrap(f, "the new telemetry_port cannot be used");
	return r;
}

static int
start(struct srv_export *s)
{
	const struct srv_host *host = s->deps.host;
	struct fault           f    = FAULT_INIT;
	int                    r;

	if (host->cfg->telemetry_port < 0 || host->cfg->telemetry_port > UINT16_MAX) {
		srv_failure_log(SRV_FAILURE_TELEMETRY,
				"telemetry is not exported: telemetry_port %lld is not a port",
				(long long)host->cfg->telemetry_port);
		return 0;
	}
	copy_ip(host, s->ip, sizeof(s->ip));
	s->port = (uint16_t)host->cfg->telemetry_port;
	r       = open_socket(s, &f);
	if (r < 0)
		log_failure(r, &f);
	else
		log_info("serving /metrics, /healthz and /readyz at http://%s:%u", s->ip, s->port);
	return srv_engines_subscribe_ready(s->deps.engines, on_engine_ready, s);
}

/* ---- the module ---- */

int
srv_export_new(const struct srv_export_deps *deps, struct srv_export **ret)
{
	struct srv_export *s = calloc(1, sizeof(*s));
	int                r;

	if (s == NULL)
		return -ENOMEM;
	s->deps = *deps;
	s->fd   = -EBADF;
	srv_failure_clear(SRV_FAILURE_TELEMETRY);

	r = deps->host->cfg->telemetry_port == 0 ? 0 : start(s);
	if (r < 0) {
		srv_export_detach(s);
		srv_export_free(s);
		return r;
	}
	*ret = s;
	return 0;
}

void
srv_export_register(struct srv_export *s, struct rpc_server *rpc)
{
	s->rpc = rpc;
	if (s->port != 0)
		rpc_server_observe(rpc, srv_rpc_metrics_observe, &s->calls);
}

void
srv_export_detach(struct srv_export *s)
{
	if (s == NULL)
		return;
	s->announced        = true; /* nothing starts it again */
	s->first_connection = loop_fd_free(s->first_connection);
	s->exporter         = srv_exporter_free(s->exporter);
}

struct srv_export *
srv_export_free(struct srv_export *s)
{
	if (s == NULL)
		return NULL;
	close_socket(s);
	srv_rpc_metrics_fini(&s->calls);
	free(s);
	return NULL;
}
