/* Metrics from the health module's facts. It collects them in the background and drops old ones. */
#pragma once

#include "server/health/health.h"
#include "telemetry/page.h"

/* An srv_health_fn for checks and pools; arg is a struct tm_page. */
void srv_health_metrics_print(const Health__SystemFacts *facts, const struct health_report *report,
			      void *arg);
/* The expiry of this host's certificates. */
void srv_certificate_metrics_print(struct srv_health *health, struct tm_page *p);
