/* The control service: requests about the storage, network and engines of this host. */
#pragma once

#include "common/fault.h"
#include "health/health.pb-c.h"
#include "server/ctl/boot.h"

struct ctl_client;
struct har_harness;
struct rpc_server;
struct srv_ctl;
struct srv_db;
struct srv_engines;
struct srv_events;
struct srv_host;
struct srv_op;
struct srv_runner;
struct stor_host;

typedef void (*srv_fatal_cb)(int err, const struct fault *f, void *arg);

/* All borrowed. */
struct srv_ctl_deps {
	const struct srv_host *host;
	struct stor_host      *storage;
	struct ctl_client     *client;
	struct srv_events     *events;
	struct srv_engines    *engines;
	struct har_harness    *harness;
	struct srv_db         *database;
	struct srv_runner     *runner;
	bool                   auto_format;
	srv_fatal_cb           on_fatal; /* --auto-format failed: the server must exit */
	void (*on_format)(void *arg);    /* a format is about to change storage */
	void *arg;
};

int srv_ctl_new(const struct srv_ctl_deps *deps, struct srv_ctl **ret);
int srv_ctl_register(struct srv_ctl *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_ctl_free() after. Both accept NULL. */
void            srv_ctl_detach(struct srv_ctl *s);
struct srv_ctl *srv_ctl_free(struct srv_ctl *s);

/* Prepares drives, then starts the engines, or formats first with --auto-format. */
void srv_start_engines(struct srv_ctl *s);
/* In place of srv_start_engines() after a reexec. The drives are prepared and may be in use. */
void srv_ctl_resume(struct srv_ctl *s);
/* The server has begun to stop. */
void srv_ctl_shut_down(struct srv_ctl *s);
bool srv_ctl_is_formatting(const struct srv_ctl *s);

/* Sends one of the SRV_BOOT_*_CLAIMS. Returns 0 if the caller now owns the storage, else -EBUSY. */
int  srv_ctl_claim_storage(struct srv_ctl *s, enum srv_boot_event claim);
void srv_ctl_release_storage(struct srv_ctl *s);

/* A request that waits for a transition. Its operation provides the memory. */
struct srv_ctl_waiter {
	enum srv_boot_request  request;
	struct srv_op         *op;
	struct srv_ctl_waiter *next;
};

/*
 * For a step of op; returns its result. The step waits while the verdict is SRV_BOOT_WAIT. It may be
 * resumed inside an engine's transition, where no engine may be started.
 */
int srv_ctl_await(struct srv_ctl *s, struct srv_ctl_waiter *w, enum srv_boot_request request,
		  struct srv_op *op);
/* A step of the owner: kills the engines, cancels their automatic restarts, and awaits their exit. */
int srv_ctl_kill_engines(struct srv_ctl *s, struct srv_ctl_waiter *w, struct srv_op *op);

typedef void (*srv_host_status_fn)(const Health__HostStatusResp *status, void *arg);
/* Calls fn with the state of the engines and the database, which is valid during that call. */
void srv_ctl_describe_host(struct srv_ctl *s, srv_host_status_fn fn, void *arg);
