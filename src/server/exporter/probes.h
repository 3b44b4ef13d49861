/* The health endpoints /healthz and /readyz, as a pure function. */
#pragma once

#include "common/str.h"
#include "server/exporter/status.h"

#define SRV_PROBE_EXCLUDE_MAX 8

struct srv_probe_request {
	const char *path;
	bool        verbose;
	const char *exclude[SRV_PROBE_EXCLUDE_MAX]; /* names of checks */
	size_t      n_exclude;
};

/* Returns the HTTP status and appends the body, or returns 0 if the path is not a probe's. */
unsigned srv_probe_answer(const struct srv_probe_request *req,
			  const struct srv_export_status *status, struct strbuf *body);
/* Whether /readyz would succeed. */
bool srv_probe_is_ready(const struct srv_export_status *status);
