/* Serves metrics and health endpoints from the start of the server, if telemetry_port is set. */
#pragma once

struct fault;
struct har_harness;
struct rpc_server;
struct srv_backup;
struct srv_crashes;
struct srv_db;
struct srv_engines;
struct srv_export;
struct srv_health;
struct srv_host;

/* All borrowed. */
struct srv_export_deps {
	const struct srv_host    *host;
	struct srv_engines       *engines;
	struct har_harness       *harness;
	struct srv_db            *database;
	struct srv_health        *health;
	struct srv_backup        *backup;
	const struct srv_crashes *crashes;
};

/* Whether telemetry_port, if it is set, could be opened now. */
int srv_export_check_port(const struct srv_host *host, struct fault *f);
/* A port that cannot be used is logged and is no error. */
int srv_export_new(const struct srv_export_deps *deps, struct srv_export **ret);
/* Counts the calls of that server. Call it before the loop runs. */
void srv_export_register(struct srv_export *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_export_free() after. Both accept NULL. */
void               srv_export_detach(struct srv_export *s);
struct srv_export *srv_export_free(struct srv_export *s);
