/* Client telemetry: SetupClientTelemetry, and the Prometheus endpoint for the registered clients. */
#pragma once

#include "config/agent.h"
#include "drpc/drpc.h"

struct agent_metrics;

/* Listens on telemetry_port. *ret is NULL if the configuration has none. */
int agent_metrics_new(struct loop *loop, const struct cfg_agent *cfg, struct agent_metrics **ret,
		      struct fault *f);
/* Removes the segments of clients that have ended. Call loop_drain() first. */
struct agent_metrics *agent_metrics_free(struct agent_metrics *m);
/* With `m` NULL the client learns that telemetry is off. */
void agent_metrics_serve(struct agent_metrics *m, struct drpc_call *call);
