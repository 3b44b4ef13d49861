/* The system checker: its mode, policies, runs and findings (ms-membership.md §9). */
#pragma once

struct ctl_client;
struct drpc_server;
struct har_harness;
struct rpc_server;
struct srv_availability;
struct srv_checker;
struct srv_db;
struct srv_pools;

/* All borrowed. */
struct srv_checker_deps {
	struct ctl_client       *client;
	struct har_harness      *harness;
	struct srv_db           *database;
	struct srv_pools        *pools;
	struct srv_availability *availability;
};

int srv_checker_new(const struct srv_checker_deps *deps, struct srv_checker **ret);
int srv_checker_register(struct srv_checker *s, struct rpc_server *rpc, struct drpc_server *drpc);
struct srv_checker *srv_checker_free(struct srv_checker *s);
