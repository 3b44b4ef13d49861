/*
 * The endpoint on telemetry_port (server-lifecycle.md §10): /metrics, /healthz, /readyz, and a page
 * with links at every other path. Connections are served on the loop; the engines' shared memory is
 * read on a worker.
 */
#pragma once

#include "common/fault.h"
#include "loop/loop.h"
#include "server/exporter/metrics.h"
#include "server/exporter/status.h"

#define SRV_EXPORTER_SOURCES_MAX 8

struct srv_exporter;

/* Fills v with the engines to show now and returns how many. On the loop, at each scrape. */
typedef size_t (*srv_sources_fn)(struct srv_source v[SRV_EXPORTER_SOURCES_MAX], void *arg);

struct srv_exporter_opts {
	int            fd; /* a listening socket; borrowed */
	srv_sources_fn sources;
	/* Appends the metrics of the control plane. On the loop, at each scrape. */
	void (*print)(struct strbuf *out, void *arg);
	/* On the loop, for /healthz and /readyz. */
	void (*status)(struct srv_export_status *ret, void *arg);
	void *arg;
};

/* Starts to serve. Errors are those of http_server_new(). */
int srv_exporter_new(struct loop *l, const struct srv_exporter_opts *opts,
		     struct srv_exporter **ret, struct fault *f);
/* Closes all connections; a scrape that runs ends by itself, before loop_free() returns. */
struct srv_exporter *srv_exporter_free(struct srv_exporter *e);
