/* The management service: membership and system commands (ms-membership.md). */
#pragma once

#include "loop/loop.h"

struct ctl_client;
struct har_harness;
struct rank_set;
struct rpc_call;
struct rpc_server;
struct srv_ctl;
struct srv_db;
struct srv_discovery;
struct srv_eventlog;
struct srv_events;
struct srv_group;
struct srv_host;
struct srv_mgmt;
struct srv_names;
struct srv_pools;
struct stor_host;

/* All borrowed. */
struct srv_mgmt_deps {
	const struct srv_host *host;
	struct stor_host      *storage;
	struct ctl_client     *client;
	struct srv_names      *names;
	struct srv_events     *events;
	struct srv_eventlog   *eventlog;
	struct har_harness    *harness;
	struct srv_discovery  *discovery;
	struct srv_db         *database;
	struct srv_group      *group;
	struct srv_pools      *pools;
	struct srv_ctl        *ctl;
	loop_fn                on_erased; /* the system is erased: the server must restart */
	void                  *arg;
};

int srv_mgmt_new(const struct srv_mgmt_deps *deps, struct srv_mgmt **ret);
int srv_mgmt_register(struct srv_mgmt *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_mgmt_free() after. Both accept NULL. */
void             srv_mgmt_detach(struct srv_mgmt *s);
struct srv_mgmt *srv_mgmt_free(struct srv_mgmt *s);

/*
 * Starts these ranks in checker mode, or stops them, and ends the call with an empty mgmt.DaosResp,
 * whatever single ranks failed at.
 */
void srv_system_check_ranks(struct srv_mgmt *s, struct rpc_call *call, const char *ranks,
			    bool stop);
/* Whether an event of a rank or a pool still waits to be recorded by the leader. */
bool srv_mgmt_has_unrecorded_events(const struct srv_mgmt *s);
/* On the leader: excludes those of these ranks whose death the hosts confirm. */
void srv_mgmt_examine_ranks(struct srv_mgmt *s, const struct rank_set *ranks);
