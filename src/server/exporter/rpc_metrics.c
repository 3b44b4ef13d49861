#include "server/exporter/rpc_metrics.h"

struct srv_rpc_row {
	const ProtobufCServiceDescriptor *service;
	const ProtobufCMethodDescriptor  *method;
	const char                       *result;
	struct histogram                  duration;
};

void
srv_rpc_metrics_observe(const struct rpc_answered *call, void *arg)
{
	struct srv_rpc_metrics *m     = arg;
	struct srv_rpc_row      first = {call->service, call->method, call->result};

	for (size_t i = 0; i < m->rows.n; i++) {
		struct srv_rpc_row *row = &m->rows.v[i];

		if (row->method == call->method && str_eq(row->result, call->result)) {
			histogram_add(&row->duration, call->duration_ns);
			return;
		}
	}
	histogram_add(&first.duration, call->duration_ns);
	(void)vec_push(&m->rows, first); /* without memory the call is not counted */
}

#define ROW_LABELS(row)                                                                            \
	TM_LABELS("service", (row).service->name, "method", (row).method->name, "result",          \
		  (row).result)

void
srv_rpc_metrics_print(const struct srv_rpc_metrics *m, const struct rpc_server *rpc,
		      struct tm_page *p)
{
	struct rpc_server_stats stats;

	tm_page_family(p, "daos_rpc_requests_total", "counter", "gRPC calls answered.");
	for (size_t i = 0; i < m->rows.n; i++)
		tm_page_sample(p, ROW_LABELS(m->rows.v[i]), (double)m->rows.v[i].duration.count);
	tm_page_family(p, "daos_rpc_duration_seconds", "histogram",
		       "Time from a complete gRPC request to its answer.");
	for (size_t i = 0; i < m->rows.n; i++)
		tm_page_histogram(p, ROW_LABELS(m->rows.v[i]), &m->rows.v[i].duration);

	rpc_server_get_stats(rpc, &stats);
	tm_page_gauge(p, "daos_rpc_requests_in_flight", "gRPC calls that wait for their answer.",
		      (double)stats.calls_in_flight);
	tm_page_gauge(p, "daos_rpc_open_connections", "Open connections to the control port.",
		      (double)stats.connections_open);
	tm_page_counter(p, "daos_rpc_connections_total",
			"Connections accepted on the control port.",
			(double)stats.connections_total);
	tm_page_counter(p, "daos_rpc_handshake_failures_total",
			"Connections to the control port that failed their handshake.",
			(double)stats.handshakes_failed);
}

void
srv_rpc_metrics_fini(struct srv_rpc_metrics *m)
{
	vec_fini(&m->rows);
}
