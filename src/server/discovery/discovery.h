/* Tells hosts the identity and the replicas of their system, and puts the identity on calls. */
#pragma once

#include "admin/system_info.h"
#include "common/util.h"

struct ctl_client;
struct rpc_call;
struct rpc_io;
struct rpc_server;
struct srv_db;
struct srv_discovery;
struct srv_engines;
struct srv_host;
struct stor_host;

/* All borrowed. */
struct srv_discovery_deps {
	struct srv_host *host; /* unless it is a replica, this module maintains its replicas */
	const struct stor_host *storage;
	struct ctl_client      *client;
	struct rpc_io          *io;
	struct srv_engines     *engines;
	struct srv_db          *database;
	bool                    resumed; /* after a reexec */
};

/* *ret is set also on failure, unless it is -ENOMEM for the module itself. */
int srv_discovery_new(const struct srv_discovery_deps *deps, struct srv_discovery **ret);
int srv_discovery_register(struct srv_discovery *s, struct rpc_server *rpc);
/* Call it before the loop is freed, and srv_discovery_free() after. Both accept NULL. */
void                  srv_discovery_detach(struct srv_discovery *s);
struct srv_discovery *srv_discovery_free(struct srv_discovery *s);

/* The identity in the superblocks; 0: none. */
uint64_t srv_discovery_host_id(const struct srv_discovery *s);
/* The identity of this host's database; 0: it is closed or has none. */
uint64_t srv_discovery_database_id(const struct srv_discovery *s);
/* Whether a leader has told this host its replicas, as a member and under the present configuration. */
bool srv_discovery_knows_replicas(const struct srv_discovery *s);
/*
 * Asks the leader that this host's configuration leads to. If it returns true, the caller defers the call,
 * which is resumed after the answer, or after a short wait.
 */
bool srv_discovery_hold_for_check_in(struct srv_discovery *s, struct rpc_call *call);
/* Tells the leader the ranks of this host, if it has any. For a sign that the database lacks them. */
void srv_discovery_check_in(struct srv_discovery *s);
/*
 * On the leader: the caller has an engine with this rank. If the database has not given it out, it was set
 * back to a snapshot, and new ranks skip numbers.
 */
void srv_discovery_note_rank(struct srv_discovery *s, struct rpc_call *call, uint32_t rank);
/* What a leader tells hosts. It borrows until the loop runs again. */
Admin__SystemInfo srv_discovery_describe(const struct srv_discovery *s);
/* The address of host idx among those that lately reported a refused engine; NULL after the last. */
const char *srv_discovery_refused_host(struct srv_discovery *s, size_t idx);
