/* Absent ranks: on the leader, decides when a rank stops, stays down or leaves the system. */
#pragma once

#include <stdbool.h>

struct ctl_client;
struct har_harness;
struct rpc_call;
struct rpc_server;
struct srv_db;
struct srv_eventlog;
struct srv_events;
struct srv_group;
struct srv_health;
struct srv_host;
struct srv_availability;
struct srv_mgmt;
struct srv_names;
struct srv_poolquery;
struct srv_pools;

/* All borrowed. */
struct srv_availability_deps {
	const struct srv_host *host;
	struct ctl_client     *client;
	struct srv_db         *database;
	struct srv_eventlog   *eventlog;
	struct srv_group      *group;
	struct srv_pools      *pools;
	struct srv_mgmt       *mgmt;
	struct har_harness    *harness;
	struct srv_health     *health;
	struct srv_poolquery  *poolquery;
	struct srv_names      *names;
	struct srv_events     *events;
};

/* Also when it fails, *ret may be set, and must then be detached and freed. */
int srv_availability_new(const struct srv_availability_deps *deps, struct srv_availability **ret);
int srv_availability_register(struct srv_availability *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_availability_free() after. Both accept NULL. */
void                     srv_availability_detach(struct srv_availability *s);
struct srv_availability *srv_availability_free(struct srv_availability *s);

/*
 * Starts these ranks in checker mode, or stops them, and ends the call with an empty mgmt.DaosResp,
 * whatever single ranks failed at.
 */
void srv_system_check_ranks(struct srv_availability *s, struct rpc_call *call, const char *ranks,
			    bool stop);
