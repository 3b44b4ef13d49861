/*
 * What is known about one host, in the same form for servers of any release, upstream's included.
 * A survey fills it from the host's replies. No I/O.
 */
#pragma once

#include "health/facts.pb-c.h"
#include "health/health.pb-c.h"
#include "rpc/rpc.h"
#include "transport/arena.h"

enum ctl_contact {
	CTL_CONTACT_NONE,   /* no request has ended yet */
	CTL_CONTACT_DOWN,   /* no connection, or another failure on this side */
	CTL_CONTACT_SILENT, /* the deadline has passed */
	CTL_CONTACT_ALIVE,  /* the server has answered once, if only with a refusal */
};

enum ctl_db_state {
	CTL_DB_UNREACHABLE, /* the server has not answered */
	CTL_DB_UNKNOWN,     /* its answers do not tell */
	CTL_DB_NO_REPLICA,
	CTL_DB_EMPTY,
	CTL_DB_STARTING,
	CTL_DB_RUNNING,
	CTL_DB_FAILED,
};

struct ctl_host_state {
	const char      *host;       /* as it was dialed */
	bool             is_pending; /* a request is under way */
	enum ctl_contact contact;
	Health__Host     health; /* the same in the form of the health check, without a role */

	enum ctl_db_state db;
	bool              is_leader;
	const char       *leader;        /* may be NULL or empty */
	uint64_t          leader_age_ms; /* UINT64_MAX: no contact with a leader */
	char *const      *replicas;      /* the voters if it knows them, else the configured ones */
	size_t            n_replicas;

	/* From ReplicaStatus only. */
	uint64_t     system_id, database_id; /* 0: it has none */
	bool         is_undecided;           /* its copy has had neither a leader nor a conflict */
	char *const *silent_replicas;        /* those that have missed its last heartbeats */
	size_t       n_silent_replicas;

	/* From HostStatus only. The texts may be NULL. */
	const char *address; /* its name in the replica list */
	const char *db_cause;
	const char *engine_cause;  /* why no engine runs or starts */
	const char *disk_failure;  /* which file systems hang or fail; also from a stalled server */
	bool        is_superseded; /* its members follow another database; see db_cause */
	uint64_t    members;

	struct ctl_arena *memory; /* holds all of the above, except `host` */
};

/* The outcome of one request. */
struct ctl_host_reply {
	const struct rpc_status *status;
	const ProtobufCMessage  *resp; /* NULL for a failure and for a connection check */
	uint64_t                 sent_wall_ms, received_wall_ms;
};

/* Takes the outcome of each request, before the function for its method. */
void ctl_host_read_contact(struct ctl_host_state *h, const struct rpc_status *status);
void ctl_host_read_facts(struct ctl_host_state *h, const struct ctl_host_reply *r);
void ctl_host_read_status(struct ctl_host_state *h, const struct ctl_host_reply *r);
void ctl_host_read_replica_status(struct ctl_host_state *h, const struct ctl_host_reply *r);
void ctl_host_read_system_query(struct ctl_host_state *h, const struct ctl_host_reply *r);
void ctl_host_read_leader_query(struct ctl_host_state *h, const struct ctl_host_reply *r);
/* Records why a request has failed, and forgets the state of the host's database. */
void ctl_host_set_failure(struct ctl_host_state *h, const struct rpc_status *status);

bool ctl_host_has_leader(const struct ctl_host_state *h);
/* Why an engine will not become ready without an administrator; NULL if it is or may. Borrowed. */
const char *ctl_engine_down_cause(const Health__Engine *engine);
