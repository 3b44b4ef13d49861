/* Keeps the list of revoked certificates, puts it in force and exchanges it with other hosts. */
#pragma once

#include "common/util.h"

struct ctl_client;
struct drpc_server;
struct har_harness;
struct rpc_call;
struct rpc_io;
struct rpc_server;
struct sec_tls;
struct srv_db;
struct srv_eventlog;
struct srv_events;
struct srv_host;
struct srv_revocation;
struct stor_host;

/* All borrowed. */
struct srv_revocation_deps {
	const struct srv_host  *host;
	const struct stor_host *storage;
	struct ctl_client      *client;
	struct sec_tls         *tls; /* NULL: plaintext */
	struct rpc_io          *io;
	struct har_harness     *harness;
	struct srv_db          *database;
	struct srv_events      *events;
	struct srv_eventlog    *eventlog;
};

/* Reads this host's files. *ret is set also on failure, unless the module itself lacks memory. */
int srv_revocation_new(const struct srv_revocation_deps *deps, struct srv_revocation **ret);
int srv_revocation_register(struct srv_revocation *s, struct rpc_server *rpc,
			    struct drpc_server *drpc);
/* Whether the replicas refuse the loaded certificate as revoked, so that the list here is stale. */
bool srv_revocation_is_cut_off(const struct srv_revocation *s);
/*
 * A server that has just started may have missed revocations. Returns whether it keeps the call, and
 * resumes it after it has asked the replicas.
 */
bool srv_revocation_hold_for_first_poll(struct srv_revocation *s, struct rpc_call *call);
/* Call it before the loop is freed, and srv_revocation_free() after. Both accept NULL. */
void                   srv_revocation_detach(struct srv_revocation *s);
struct srv_revocation *srv_revocation_free(struct srv_revocation *s);
