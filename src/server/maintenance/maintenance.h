/* Planned downtime: serves MaintenanceSvc, and ends reservations on the leader. */
#pragma once

struct ctl_client;
struct rpc_server;
struct srv_db;
struct srv_eventlog;
struct srv_group;
struct srv_host;
struct srv_maintenance;
struct srv_mgmt;
struct srv_pools;

/* All borrowed. */
struct srv_maintenance_deps {
	const struct srv_host *host;
	struct ctl_client     *client;
	struct srv_db         *database;
	struct srv_eventlog   *eventlog;
	struct srv_group      *group;
	struct srv_pools      *pools;
	struct srv_mgmt       *mgmt;
};

/* Also when it fails, *ret may be set, and must then be detached and freed. */
int srv_maintenance_new(const struct srv_maintenance_deps *deps, struct srv_maintenance **ret);
int srv_maintenance_register(struct srv_maintenance *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_maintenance_free() after. Both accept NULL. */
void                    srv_maintenance_detach(struct srv_maintenance *s);
struct srv_maintenance *srv_maintenance_free(struct srv_maintenance *s);
