/* Metrics of this server: identity, readiness, engine states and periodic backups. */
#pragma once

#include "server/exporter/export.h"
#include "server/exporter/status.h"
#include "telemetry/page.h"

void srv_host_metrics_print(const struct srv_export_deps   *deps,
			    const struct srv_export_status *status, struct tm_page *p);
