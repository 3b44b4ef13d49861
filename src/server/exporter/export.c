/*
 * When metrics are exported and of which engines: from the moment all engines have been ready once,
 * those that are ready now. Nothing that goes wrong here stops the server.
 */
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "harness/harness.h"
#include "server/engines/engines.h"
#include "server/exporter/export.h"
#include "server/exporter/exporter.h"
#include "server/host/host.h"

static_assert(SRV_EXPORTER_SOURCES_MAX >= HAR_INSTANCES_MAX, "one source an engine");

struct srv_export {
	/* Borrowed. */
	struct loop             *loop;
	const struct cfg_server *cfg;
	const struct srv_host   *host;
	struct srv_engines      *engines;
	struct har_harness      *harness;

	struct srv_exporter *exporter; /* NULL: not configured, not yet, or it failed */
	bool                 exporter_tried;
};
static size_t
ready_engines(struct srv_source v[SRV_EXPORTER_SOURCES_MAX], void *arg)
{
	const struct srv_export *s = arg;
	size_t                   n = 0;

	for (size_t i = 0; i < har_harness_count(s->harness); i++) {
		const struct har_instance *engine = har_harness_get(s->harness, i);

		if (har_instance_state(engine) == HAR_STATE_READY)
			v[n++] = (struct srv_source){.instance = har_instance_index(engine),
						     .rank     = har_instance_rank(engine)};
	}
	return n;
}

static void
on_engine_ready(void *arg)
{
	struct srv_export       *s = arg;
	char                     ip[INET_ADDRSTRLEN];
	struct srv_exporter_opts opts = {.ip = ip, .sources = ready_engines, .arg = s};
	struct fault             f    = FAULT_INIT;
	int                      r;

	if (s->cfg->telemetry_port == 0 || s->exporter_tried || s->host->stopping ||
	    !srv_engines_all_were_ready(s->engines))
		return;
	s->exporter_tried = true;
	if (s->cfg->telemetry_port < 0 || s->cfg->telemetry_port > UINT16_MAX) {
		log_error("telemetry is not exported: telemetry_port %lld is not a port",
			  (long long)s->cfg->telemetry_port);
		return;
	}
	(void)snprintf(ip, sizeof(ip), "%.*s", (int)strcspn(s->host->net.control_addr, ":"),
		       s->host->net.control_addr);
	opts.port = (uint16_t)s->cfg->telemetry_port;
	r         = srv_exporter_new(s->loop, &opts, &s->exporter, &f);
	if (r < 0)
		log_error("telemetry is not exported: %s", f.set ? f.description : strerror(-r));
	else
		log_info("telemetry is exported at http://%s:%u/metrics", opts.ip, opts.port);
}

int
srv_export_new(const struct srv_export_deps *deps, struct srv_export **ret)
{
	struct srv_export *s = calloc(1, sizeof(*s));
	int                r;

	if (s == NULL)
		return -ENOMEM;
	s->loop    = deps->host->loop;
	s->cfg     = deps->host->cfg;
	s->host    = deps->host;
	s->engines = deps->engines;
	s->harness = deps->harness;

	r = srv_engines_subscribe_ready(s->engines, on_engine_ready, s);
	if (r < 0) {
		srv_export_detach(s);
		free(s);
		return r;
	}
	*ret = s;
	return 0;
}

void
srv_export_detach(struct srv_export *s)
{
	if (s == NULL)
		return;
	s->exporter = srv_exporter_free(s->exporter);
}

struct srv_export *
srv_export_free(struct srv_export *s)
{
	free(s);
	return NULL;
}
