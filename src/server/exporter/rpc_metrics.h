/*
 * Counts and durations of the gRPC calls that this server answered. There is one row for each pair
 * of method and result that occurred; both come from fixed lists, so no caller can add others.
 */
#pragma once

#include "common/vec.h"
#include "rpc/observer.h"
#include "telemetry/page.h"

struct srv_rpc_row;

/* Zeroed memory is empty. */
struct srv_rpc_metrics {
	VEC(struct srv_rpc_row) rows;
};

/* An rpc_observer_fn; arg is a struct srv_rpc_metrics. */
void srv_rpc_metrics_observe(const struct rpc_answered *call, void *arg);
void srv_rpc_metrics_print(const struct srv_rpc_metrics *m, const struct rpc_server *rpc,
			   struct tm_page *p);
void srv_rpc_metrics_fini(struct srv_rpc_metrics *m);
